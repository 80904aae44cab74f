// The responses of the API, for the JSDoc types of the pages. Offsets are strings.

declare const Chart: any;

interface Session {
  principal: string | null;
  groups: string[];
  needs_login: boolean;
  accepts_passwords: boolean;
  accepts_tokens: boolean;
  has_sso: boolean;
  cluster_name: string;
  is_read_only: boolean;
  has_registry: boolean;
}

interface PartitionName { topic: string; partition: number }
interface Directory { path: string; has_failed: boolean; is_cordoned: boolean; bytes: number; total_bytes: number; free_bytes: number }
interface Broker {
  id: number;
  address: string;
  rack: string | null;
  is_fenced: boolean;
  replicas: number;
  leaders: number;
  directories?: Directory[];
}
interface QuorumReplica { node: number; role: string; lag: number; last_fetch_age_ms: number | null }
interface Cluster {
  id: string;
  topics: number;
  partitions: number;
  internal_topics: number;
  internal_partitions: number;
  offline: number;
  under_replicated: number;
  is_limited: boolean;
  quorum?: { leader: number; leader_epoch: number; replicas: QuorumReplica[] };
  quorum_error?: string;
  brokers: Broker[];
}
interface Finding { kind: string; message: string; remedy: string }
interface Problem extends Finding { is_notice: boolean; partition_count: number; partitions: PartitionName[] }
interface Setting { name: string; value: string | null; source: string; is_read_only: boolean; is_sensitive: boolean; help: string }
interface Totals {
  time: number;
  partitions: number;
  records: string;
  bytes?: number;
  sized_partitions?: number;
  leaders?: number;
  read_bytes?: number;
  commit_time_us?: number;
  timed_commits?: number;
  past_records?: Point[];
  past_bytes?: Point[];
}
interface Point { x: number; y: number | null }
interface PastLag { topic: string; lags: Point[] }
interface RateHistory { step_ms: number; steps: { time: number; records: number }[] }

interface MirroredTopic {
  name: string; mirror: string; state: string; partitions: number; stopped: number; lag_records: number | null; lag_ms: number | null;
}
interface Mirrors { problems: { message: string; remedy: string }[]; topics: MirroredTopic[] }

interface Rule { name: string; parts: Record<string, string> }
interface BrokenRule { topic: string; rule: string; reason: string }

interface Move extends PartitionName { from: number[]; to: number[]; bytes: number; missing_bytes?: number }
interface BalancerAction { time: number; text: string }
interface Balancer { broker: number; state: string; reason: string; actions: BalancerAction[] }
interface RunningMoves { moves: Move[]; misled: number; throttle: string | null }
interface BrokerLoad { id: number; replicas: number; new_replicas: number; leaders: number; new_leaders: number }
interface MovePlan { moves: Move[]; brokers: BrokerLoad[] }

interface Sized { bytes: number | null; remote_bytes?: number }
interface TopicSummary extends Sized {
  name: string;
  is_internal: boolean;
  partition_count: number;
  replicas: number;
  offline: number;
  under_replicated: number;
  is_checked: boolean;
  is_read_only: boolean;
  problems: Finding[];
  records: number | null;
}
interface Partition extends Sized {
  partition: number;
  leader: number;
  replicas: number[];
  in_sync: number[];
  state: string;
  problem: string | null;
  start: string | null;
  end: string | null;
  records: number | null;
}
interface TopicTable { table: string; state: string; writer: number | null; lag: number | null; bad_records: number; inexact_records: number; skipped_offsets: number }
interface Topic extends TopicSummary { id: string; has_bytes: boolean; partitions: Partition[]; table?: TopicTable; retention?: string }

interface RecordField { bytes: number; format: string; text: string; is_cut?: boolean; schema?: string; message?: string; error?: string }
interface KafkaRecord {
  partition: number;
  offset: string;
  time: string;
  key: RecordField | null;
  value: RecordField | null;
  header_count: number;
  headers: { name: RecordField; value: RecordField | null }[];
}
interface Progress {
  bytes: number;
  records: number;
  matches: number;
  has_open_transaction?: boolean;
  offsets?: number;
  offsets_left?: number;
  offline_partitions?: number;
  cursor?: string;
  is_live?: boolean;
  skipped?: number;
}
interface FeedLine { record?: KafkaRecord; progress?: Progress; end?: Progress; error?: string; status?: number }

interface GroupSummary {
  name: string;
  type: string;
  state: string;
  protocol_type: string;
  members: number | null;
  topics: { name: string; lag: number | null }[];
  is_lag_partial: boolean;
  cause: string;
  lag_ms: number | null;
}
interface Member {
  id: string;
  instance: string | null;
  client: string;
  host: string;
  partition_count: number;
  assignment: string;
  target?: string;
  active_tasks?: string[];
  standby_tasks?: string[];
}
interface GroupPartition extends PartitionName {
  lag: number | null;
  lag_ms: number | null;
  committed: string | null;
  end: string | null;
  is_uncommitted: boolean;
  is_offline: boolean;
  clients: string[];
}
interface LagCause extends Finding, PartitionName { offset: string }
interface Group {
  past?: PastLag[];
  name: string;
  type: string;
  state: string;
  protocol_type: string;
  assignor: string;
  coordinator: number;
  time: number;
  causes: LagCause[];
  members: Member[];
  partitions: GroupPartition[];
}
interface ResetStep extends PartitionName { committed: string | null; offset: string; lag: number; notice: string }

interface SchemaReference { name: string; subject: string; version: number }
interface SchemaVersion { subject: string; version: number; id: number; schema: string; schemaType?: string; references?: SchemaReference[] }

interface ConnectedClient {
  user: string;
  address: string;
  client_id: string;
  software: string;
  version: string;
  connections: number;
  throttled: boolean;
  write_bytes_per_second: number;
  read_bytes_per_second: number;
  writes: string[];
  reads: string[];
}
interface Clients { clients: ConnectedClient[]; missing_brokers: number[] }

interface User { name: string; mechanisms: string[] }
interface Acl { resource: string; name: string; pattern: string; principal: string; host: string; operation: string; permission: string }
