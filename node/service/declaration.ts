import type {
  Duplex,
  ErrorReport,
  FileServer,
  Listener,
  MaybePromise,
  Principal,
  RequestContext,
} from "../../9p/mod.ts";
import type { Namespace } from "../../namespace/mod.ts";
import type { CtlFile } from "../../servers/ctl/mod.ts";
import type { AuditLog } from "../audit/mod.ts";
import type {
  Change,
  ConfigKeys,
  Configuration,
  ConfigWith,
  PartServer,
  PartServers,
} from "../config/mod.ts";
import type { FileServers, TopPath, TopPaths } from "../mounts/mod.ts";
import type { NodePolicies } from "../policies/node_policies.ts";
import type { ChangingUsers } from "../users/mod.ts";
import type { KeeperLink } from "../releases/versions/mod.ts";

export type Server = FileServer<object>;

/** A part of a node. A new one is a folder in `services/`, and one line in `services/list.ts`. */
export interface Declaration<
  Running = unknown,
  Needs extends Declarations = Declarations,
  Keys = ConfigKeys,
> {
  readonly name: string;
  /** These start before it and stop after it. `start` receives them under the same names. */
  readonly needs?: Needs;
  /** Its names at the top of the tree. */
  readonly paths?: Readonly<Record<string, TopPath>>;
  /** Its top-level keys of `lux9.yaml`, with their schemas. */
  readonly keys?: Keys;
  /** Its files and folders at the top of the home. No server can be granted them. */
  readonly home?: readonly string[];
  /** Its kinds of mesh streams, each with the form of its argument: `/^$/` for none. The words are on the wire. */
  readonly streams?: Readonly<Record<string, RegExp>>;
  /** Its file servers that run in processes of their own. Each is at or below a path that it declares as `PART`. */
  servers?(config: ConfigWith<Keys>): readonly PartServer[];
  /** Mounts its file servers. Import large modules only when they are used: every node runs this. */
  start(node: ServiceContext<Keys>, needs: Started<Needs>): MaybePromise<Running & Service<Keys>>;
}

/** The sum of all declarations. */
export interface Declared {
  readonly paths: ReadonlyMap<string, TopPath>;
  /** The schema of `lux9.yaml`, for `parseConfig`. */
  readonly keys: ConfigKeys;
  /** The node's own names at the top of its home. Others, such as `data`, are the user's. */
  readonly home: readonly string[];
  readonly streams: ReadonlyMap<string, RegExp>;
  readonly partServers: PartServers;
}

type Declarations = Readonly<Record<string, { readonly name: string; start(...args: never[]): unknown }>>;
type Started<Needs extends Declarations> = {
  readonly [N in keyof Needs]: Awaited<ReturnType<Needs[N]["start"]>>;
};

/** Gives `start` the types of its needs and keys. */
export function declareService<Running, Needs extends Declarations, Keys extends ConfigKeys>(
  declaration: Declaration<Running, Needs, Keys>,
): Declaration<Running, Needs, Keys> {
  return declaration;
}

/** Control files that only tell how things are, so that a translator may read them. */
export const DESCRIPTION: TopPath = { kind: "control", openTo: ["translators"], isReserved: true };

/** A part of the machine, such as `/net`. */
export const PART: TopPath = { kind: "blocking", isPart: true };

/** A running service. Every member is optional. */
export interface Service<Keys = ConfigKeys> {
  /** Files at the top of the tree, such as `status`. */
  readonly files?: Readonly<Record<string, CtlFile>>;
  /** Lines that `/ctl` takes, by their first word. Throws EINVAL for a line that is wrong. */
  readonly commands?: Readonly<Record<string, (line: string, by: RequestContext) => MaybePromise<void>>>;
  /** The syntax of these lines, for error messages. */
  readonly usage?: string;
  /** A file server around the namespace, which clients see instead. */
  readonly tree?: FileServer<object, unknown>;
  /** Its entries in `/status`. */
  status?(): Record<string, unknown>;
  /**
   * Compares `next` with what runs, and changes nothing. Refuses it by throwing `refusal(…)`. With `isEdit`, here and in
   * `apply`, a command changes one setting, and what was changed through `/ctl` is no difference.
   */
  verify?(next: ConfigWith<Keys>, isEdit?: boolean): MaybePromise<readonly Change[]>;
  /**
   * Goes to `config` from any state, including the one that a failed `apply` left, and touches only what differs. Skips
   * the changes that need a restart. Never deletes data.
   */
  apply?(config: ConfigWith<Keys>, isEdit?: boolean): MaybePromise<void>;
  /** Serves the tree to a client that came by no listener. */
  serve?(duplex: Duplex, who: Listener): void;
  /** Called for each request that failed. */
  onError?(report: ErrorReport): void;
  /** Flushes its data, and stops everything that it started. */
  stop?(): MaybePromise<void>;
}

export type { Change, TopPath };

export interface ServiceState {
  readonly name: string;
  readonly state: "waiting" | "starting" | "running" | "stopped";
  readonly needs: readonly string[];
  readonly status: Record<string, unknown>;
}

/** All services of a node. The caller runs one `verify` or `apply` at a time. */
export interface Services {
  /** The tree that clients see. Complete once the services that wrap it have started. */
  readonly tree: FileServer<object, unknown>;
  /** Resolves when all have started. */
  readonly started: Promise<void>;
  states(): ServiceState[];
  onError(report: ErrorReport): void;
}

/** The options that the command which runs a node adds to `lux9.yaml`. */
export interface Launch {
  /** Beside the home's own unix socket and what `lux9.yaml` lists. */
  readonly listen: readonly string[];
  /** Listeners for HTTP, beside those in `lux9.yaml`. */
  readonly http?: readonly string[];
  /** The path of a socket that replaces all of these, for a node that runs only as long as one command. */
  readonly onlySocket?: string;
  /** Adds example files to `/data` before the first client is served. */
  readonly demo?: boolean;
  /** The admins of the mesh may act as the owner of this node. */
  readonly remoteAdmin?: boolean;
  readonly version: string;
  /** The keeper, without which a node cannot be updated. The first call may make this process one. */
  readonly keeper?: () => Promise<KeeperLink>;
  /** Whether a keeper has started this process. */
  readonly isKept?: boolean;
  /** Called just before the first client can be served, which is before all services have started. */
  readonly onServing?: () => void;
}

/** The parts of a node that every service is given. */
export interface ServiceContext<Keys = ConfigKeys> {
  readonly home: string;
  /** The configuration in force, or being applied. It changes, so read it at each use. */
  readonly config: ConfigWith<Keys>;
  /** The owner of `lux9.yaml`. A command changes it only by `configuration.edit`, which also applies the change. */
  readonly configuration: Configuration;
  /** Absent for a tree that is served on no socket. */
  readonly launch?: Launch;
  readonly services: Services;
  readonly declared: Declared;
  readonly paths: TopPaths;
  readonly users: ChangingUsers;
  /** Who owns the files that a node makes itself. */
  readonly owned: { readonly uid: Principal; readonly gid: Principal };
  /** A request of the node's owner. */
  readonly call: RequestContext;
  /** Where file servers are mounted. */
  readonly namespace: Namespace;
  /** Host folders and other nodes as file servers, closed when nothing mounts them any more. */
  readonly servers: FileServers;
  /** The rules that are in force. */
  readonly policies: NodePolicies;
  readonly audit: AuditLog;
  /** The fields of `/status.json`. */
  status(): Record<string, unknown>;
  /** Serves the whole tree to a client that came by no listener. Closes the connection until the node listens. */
  serve(duplex: Duplex, who: Listener): void;
  /** Called when an idle volume's Worker has exited, and when HTTP requests have ceased. */
  readonly onRested?: () => void;
  /** Idle time in milliseconds before a volume's Worker exits; 30 s if not given. */
  readonly restMs?: number;
}
