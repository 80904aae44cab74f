// Single sign-on: leaves for the identity provider, and takes its response.

import { post } from './api.js';

const viewKey = 'moldau-sso-view';

export async function startSignOn() {
  const { url } = await post('sso-start');
  sessionStorage.setItem(viewKey, location.hash);
  location.assign(url);
}

/** Logs in if the provider has sent the browser here, and returns to the view that the user had asked for. */
export async function finishSignOn() {
  const response = Object.fromEntries(new URLSearchParams(location.search));
  if (!response.state) return;
  history.replaceState(null, '', location.pathname + (sessionStorage.getItem(viewKey) ?? ''));
  await post('sso-finish', response);
}
