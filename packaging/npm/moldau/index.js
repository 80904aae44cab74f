// Runs `moldau sandbox` and its node commands. The logic is in those commands, and index.d.ts describes the interface.
'use strict';

const { execFile, spawn } = require('node:child_process');
const { randomBytes } = require('node:crypto');
const { findProgram, platforms } = require('./program.js');

/**
 * @typedef {import('./index.d.ts').SandboxNode} SandboxNode
 * @typedef {{ username: string, password: string, mechanism: string }} DescribedUser
 * @typedef {object} Status The output of `moldau sandbox --json`.
 * @property {string} bootstrap_servers
 * @property {string} schema_registry_url
 * @property {string} console_url
 * @property {{ id: number, address: string, state: string, log_file: string }[]} nodes
 * @property {{ ca_file: string, admin: DescribedUser, guest: DescribedUser } | null} security
 * @property {Record<string, string | null>} variables
 */

class SandboxError extends Error {
  name = 'SandboxError';
}

/**
 * @param {string} flag
 * @param {import('./index.d.ts').Settings} settings
 * @returns {string[]}
 */
function settingFlags(flag, settings) {
  return Object.entries(settings).map(([key, value]) => `--${flag}=${key}=${value}`);
}

/**
 * @param {object} options
 * @returns {void}
 */
function rejectOptions(options) {
  const [unknown] = Object.keys(options);
  if (unknown !== undefined) throw new SandboxError(`There is no option '${unknown}'.`);
}

/**
 * @param {import('./index.d.ts').SandboxOptions} options
 * @returns {string[]}
 */
function flagsOf({ nodes = 1, topics = [], apply = [], overrides = {}, secure, port, dataDir, ...others }) {
  rejectOptions(others);
  return [
    `--nodes=${nodes}`,
    ...[topics].flat().map((topic) => `--topic=${topic}`),
    ...[apply].flat().map((file) => `--apply=${file}`),
    ...settingFlags('override', overrides),
    ...(secure ? ['--secure'] : []),
    ...(port === undefined ? [] : [`--port=${port}`]),
    ...(dataDir === undefined ? [] : [`--data-dir=${dataDir}`]),
  ];
}

/**
 * @param {DescribedUser} user
 * @returns {import('./index.d.ts').User}
 */
function userOf({ username, password, mechanism }) {
  return { username, password, mechanism: /** @type {'plain'} */ (mechanism.toLowerCase()) };
}

/**
 * Resolves to the first line of the output. Rejects if the process ends before.
 * @param {import('node:child_process').ChildProcessByStdio<null, import('node:stream').Readable, import('node:stream').Readable>} child
 * @returns {Promise<string>}
 */
function readFirstLine(child) {
  return new Promise((resolve, reject) => {
    let output = '';
    let errors = '';
    child.stderr.setEncoding('utf8').on('data', (text) => { errors += text; });
    child.stdout.setEncoding('utf8').on('data', (text) => {
      output += text;
      if (!output.endsWith('\n')) return;
      if (errors) process.emitWarning(errors.trim(), 'SandboxWarning');
      resolve(output);
    });
    child.on('error', (error) => reject(new SandboxError(`${error.message}. ${platforms}`)));
    child.on('close', () => {
      const hint = errors.includes('GLIBC') ? `\n${platforms}` : '';
      reject(new SandboxError((errors.trim() || 'The sandbox was killed.') + hint));
    });
  });
}

class Sandbox {
  /** @type {import('node:child_process').ChildProcess} */
  #child;
  /** @type {Status} */
  #status;

  /**
   * @param {import('./index.d.ts').SandboxOptions} [options]
   * @returns {Promise<Sandbox>}
   */
  static async start(options = {}) {
    // In a session of its own it gets no Ctrl-C, so the clean-up of a test can still use it.
    const child = spawn(findProgram(), ['sandbox', '--json', ...flagsOf(options)], {
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    const status = JSON.parse(await readFirstLine(child));
    // A test that forgets stop() must still end. The sandbox then notices that its parent is gone.
    child.stdout.destroy();
    child.stderr.destroy();
    child.unref();
    return new Sandbox(child, status);
  }

  /**
   * @param {import('node:child_process').ChildProcess} child
   * @param {Status} status
   */
  constructor(child, status) {
    if (!status) throw new SandboxError('Use `await Sandbox.start()` instead of `new Sandbox()`.');
    this.#child = child;
    this.#status = status;
    this.brokers = status.nodes.map((node) => node.address);
    this.bootstrapServers = status.bootstrap_servers;
    const { security } = status;
    this.security = security ? { caFile: security.ca_file, admin: userOf(security.admin), guest: userOf(security.guest) } : undefined;
    /** @type {SandboxNode[]} */
    this.nodes = status.nodes.map(({ id, address, log_file: logFile }) => ({
      id,
      address,
      logFile,
      kill: () => this.#control('kill', id),
      stop: () => this.#control('stop', id),
      start: () => this.#control('start', id),
      pause: () => this.#control('pause', id),
      resume: () => this.#control('resume', id),
    }));
  }

  /** @returns {string} */
  get schemaRegistryUrl() {
    return this.#status.schema_registry_url;
  }

  /** @returns {string} */
  get consoleUrl() {
    return this.#status.console_url;
  }

  /**
   * @param {import('./index.d.ts').TopicOptions} [options]
   * @returns {Promise<string>}
   */
  async createTopic(options = {}) {
    if (typeof options !== 'object') throw new SandboxError('createTopic takes options, as in { name: "orders" }.');
    const { name = `topic-${randomBytes(6).toString('hex')}`, partitions = 1, config = {}, ...others } = options;
    rejectOptions(others);
    await this.run(['topic', 'create', `--topic=${name}`, `--partitions=${partitions}`, ...settingFlags('config', config)]);
    return name;
  }

  /**
   * @param {string} topic
   * @param {number} [partition]
   * @returns {Promise<SandboxNode>}
   */
  async leader(topic, partition = 0) {
    /** @type {{ partitions: { partition: number, leader: number | null }[] }[]} */
    const [described] = await this.#query('topic', 'describe', `--topic=${topic}`);
    const found = described.partitions.find((each) => each.partition === partition);
    if (!found) throw new SandboxError(`Topic '${topic}' has no partition ${partition}.`);
    return this.#node(found.leader, `${topic}-${partition} has no leader.`);
  }

  /**
   * @param {string} group
   * @returns {Promise<SandboxNode>}
   */
  async coordinator(group) {
    const [described] = await this.#query('group', 'describe', `--group=${group}`);
    return this.#node(described.coordinator, `Group '${group}' has no coordinator.`);
  }

  /** @returns {Promise<SandboxNode>} */
  async controller() {
    return this.#node((await this.#query('cluster', 'quorum')).leader, 'No controller is active.');
  }

  /** @returns {Promise<void>} */
  recover() {
    return this.#control('start');
  }

  /**
   * @param {readonly string[]} words
   * @param {string} [input]
   * @returns {Promise<string>}
   */
  async run(words, input = '') {
    if (!Array.isArray(words)) throw new SandboxError('run takes an array, as in ["topic", "list"].');
    const output = await this.#execute(words, input);
    if (words[0] === 'sandbox' && !words.includes('--output=json')) await this.#control('status');
    return output;
  }

  /**
   * @param {readonly string[]} words
   * @param {string} input
   * @returns {Promise<string>}
   */
  #execute(words, input) {
    const running = this.#status.nodes.filter((node) => node.state === 'running').map((node) => node.address);
    const variables = { ...process.env, ...this.#status.variables, MOLDAU_BOOTSTRAP: running.join() || this.bootstrapServers };
    const env = Object.fromEntries(Object.entries(variables).filter(([, value]) => value !== null));
    return new Promise((resolve, reject) => {
      const command = execFile(findProgram(), words, { env, maxBuffer: Infinity }, (error, output, errors) =>
        (error ? reject(new SandboxError((errors || output || error.message).trim())) : resolve(output)));
      // Most commands end without reading their input.
      command.stdin?.on('error', () => {}).end(input);
    });
  }

  /** @returns {Promise<void>} */
  async stop() {
    const child = this.#child;
    if (child.exitCode !== null || child.signalCode !== null) return;
    child.ref();
    await new Promise((resolve) => child.once('exit', resolve).kill());
  }

  /** @returns {Promise<void>} */
  [Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose')]() {
    return this.stop();
  }

  /**
   * @param {string} verb
   * @param {number[]} nodes
   * @returns {Promise<void>}
   */
  async #control(verb, ...nodes) {
    this.#status = await this.#query('sandbox', verb, ...nodes.map(String));
  }

  /**
   * @param {string[]} words
   * @returns {Promise<any>}
   */
  async #query(...words) {
    return JSON.parse(await this.run([...words, '--output=json']));
  }

  /**
   * @param {number | null} id
   * @param {string} problem
   * @returns {SandboxNode}
   */
  #node(id, problem) {
    const node = this.nodes.find((each) => each.id === id);
    if (!node) throw new SandboxError(problem);
    return node;
  }
}

module.exports = { Sandbox, SandboxError };
