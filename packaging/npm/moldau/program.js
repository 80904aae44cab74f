// Finds the program, which is in the package for this platform.
'use strict';

const platforms = "Moldau's packages are for Linux with glibc 2.34 or later, on x64 or arm64. " +
  "On other systems, run Moldau's container image, for example with Testcontainers.";

/** @returns {string} */
function findProgram() {
  const name = `@moldau/${process.platform}-${process.arch}`;
  try {
    return require.resolve(`${name}/bin/moldau`);
  } catch {
    const remedy = process.platform === 'linux' ? ' npm omits it with --omit=optional, or if the lock file or your tarballs lack it.' : '';
    throw new Error(`The package ${name} is not installed.${remedy} ${platforms}`);
  }
}

module.exports = { findProgram, platforms };
