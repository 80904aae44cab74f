/// <reference lib="esnext.disposable" />

/** The flags of `moldau sandbox`. */
export interface SandboxOptions {
  /** 1 by default. With three or more, topics have three replicas. */
  nodes?: number;
  /** Each is "name" or "name:partitions". */
  topics?: readonly string[];
  /** Files for `moldau apply`. */
  apply?: readonly string[];
  /** Settings of all nodes. */
  overrides?: Settings;
  /** Turns on TLS, logins and ACLs. */
  secure?: boolean;
  /** The port of the first node; by default a free one. */
  port?: number;
  /** Keeps the data there, and starts from them. */
  dataDir?: string;
}

export type Settings = Record<string, string | number | boolean>;

export interface TopicOptions {
  /** By default a new name, so that tests do not share records. */
  name?: string;
  partitions?: number;
  config?: Settings;
}

/** Fits the option `sasl` of KafkaJS. */
export type User = { username: string; password: string } & ({ mechanism: 'plain' } | { mechanism: 'scram-sha-512' });

export interface Security {
  caFile: string;
  /** May do everything. */
  admin: User;
  /** Has no rights until an ACL grants some. */
  guest: User;
}

/** A node of a sandbox. Each method resolves once the cluster has reacted. */
export interface SandboxNode {
  readonly id: number;
  readonly address: string;
  readonly logFile: string;
  /** Ends the process at once, as in a crash. */
  kill(): Promise<void>;
  /** Stops the node, which first hands its partitions to the others. */
  stop(): Promise<void>;
  /** Starts the node again, and waits until its replicas are in sync. */
  start(): Promise<void>;
  /** Freezes the process. Its connections stay open, but get no response. */
  pause(): Promise<void>;
  resume(): Promise<void>;
}

/** The sandbox did not start, or a command failed. The message is the program's. */
export class SandboxError extends Error {}

/** A cluster on free ports of 127.0.0.1. It ends with stop(), and at the latest with this process. */
export class Sandbox {
  private constructor();
  /** Resolves once the cluster is ready for records, groups and transactions. */
  static start(options?: SandboxOptions): Promise<Sandbox>;

  readonly brokers: string[];
  /** The brokers, separated by commas. */
  readonly bootstrapServers: string;
  /** The registry of the first node that is running. */
  readonly schemaRegistryUrl: string;
  readonly consoleUrl: string;
  /** Set with `secure`. */
  readonly security: Security | undefined;
  readonly nodes: SandboxNode[];

  /** Resolves to the topic's name. */
  createTopic(options?: TopicOptions): Promise<string>;
  leader(topic: string, partition?: number): Promise<SandboxNode>;
  /** Requires that the group exists. */
  coordinator(group: string): Promise<SandboxNode>;
  /** Resolves to the active controller. */
  controller(): Promise<SandboxNode>;
  /** Starts all nodes again that were killed, stopped or paused. */
  recover(): Promise<void>;
  /** Runs a command of `moldau` against the sandbox as its administrator, and resolves to the output. */
  run(words: readonly string[], input?: string): Promise<string>;
  /** Ends all nodes, and removes their data unless `dataDir` was given. */
  stop(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}
