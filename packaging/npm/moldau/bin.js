#!/usr/bin/env node
// The command `moldau`.
'use strict';

const { spawn } = require('node:child_process');
const { constants } = require('node:os');
const { isatty } = require('node:tty');
const { findProgram, platforms } = require('./program.js');

/** @param {string} message */
function fail(message) {
  console.error(`moldau: ${message}`);
  process.exit(1);
}

try {
  const child = spawn(findProgram(), process.argv.slice(2), { stdio: 'inherit' });
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) {
    // A terminal sends Ctrl-C to the program too.
    process.on(signal, () => (signal === 'SIGINT' && isatty(0)) || child.kill(signal));
  }
  // A sandbox ends with the process that started it, and this one stands between them.
  const parent = process.ppid;
  if (process.argv[2] === 'sandbox' && !process.argv.includes('--fixed-ports')) {
    setInterval(() => process.ppid === parent || process.exit(1), 200);
  }
  child.on('error', (error) => fail(`${error.message}. ${platforms}`));
  child.on('exit', (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code));
} catch (error) {
  fail(/** @type {Error} */ (error).message);
}
