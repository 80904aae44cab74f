import moldau from './index.js';

export const { Sandbox, SandboxError } = moldau;
export default moldau;
