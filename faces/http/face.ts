import { Hono } from "hono";
import type { Scope, Tree } from "../../9p/mod.ts";
import type { PathLock } from "../../namespace/mod.ts";
import type { Subscribers } from "../../os/mod.ts";
import type { Grant, SetupRights, Token } from "../access/mod.ts";
import type { Files } from "../client/files/mod.ts";
import { errorResponse, HttpError } from "./errors.ts";
import { explained } from "./explained.ts";
import type { PartNotes } from "./part_notes.ts";
import type { Setup } from "../setup/mod.ts";

/** Who is asking. All requests with one token share the object and its 9P connection. */
export interface Caller {
  readonly user: string;
  /** The node's owner, with no scope. */
  readonly isOwner: boolean;
  readonly scopes?: readonly Scope[];
  readonly tokenId: string;
  readonly token: Token;
  readonly grant: Grant;
  readonly files: Files;
  /** Aborted when the token is revoked or expires, and when the node stops. */
  readonly ended: AbortSignal;
}

/** `c.env.caller` is there unless the face has `signIn: "none"`. */
export interface FaceEnv {
  Bindings: {
    readonly caller: Caller;
    /** The prefix that a proxy puts before the node's paths, as `/files`. A request's URL comes without it; an answer's URLs need it. */
    readonly base: string;
    /** With `signIn: "none"`: the hosts, with their ports, that the browser may have in its address bar. */
    readonly hosts?: readonly string[];
  };
}

export interface FaceNode {
  readonly version: string;
  readonly home: string;
  /** Where faces keep their state, in the node's home. */
  readonly folder: string;
  readonly parts: PartNotes;
  /** False for a removed user, whose tokens and links do not work. */
  hasUser(name: string | undefined): boolean;
  /** Resolves when the node has answered a new client. */
  ping(): Promise<void>;
  /** For the node's own bookkeeping. Whatever a caller asks for goes through `Caller.files`. */
  connectAsOwner(): Promise<Tree>;
  /** Of the node's own certificate authority, if a listener uses it. */
  fingerprint(): Promise<string | undefined>;
  readonly setupRights: SetupRights;
  /** Acts with more rights than any token has. Check `setupRights` first. */
  setup(): Promise<Setup>;
  /** Resolves when the tree holds its other clients to a new or renewed WebDAV lock, or without `lock`, no longer does. */
  enforceLock(token: string, lock: PathLock | undefined): Promise<void>;
  /** Emits the token of a WebDAV lock that the tree could not keep. */
  readonly brokenLocks: Subscribers<[token: string]>;
  /** Of the listeners that serve other machines. */
  outerUrls(): readonly string[];
}

export interface Face {
  /** It gets the requests for this path and below. Its routes have full paths. */
  readonly at: string;
  /**
   * How a request without a token is told to sign in. `basic` makes file managers ask for a password.
   * With `link`, the secret of a share link in the URL stands for the token.
   */
  readonly signIn: "bearer" | "basic" | "link" | "none";
  /** It gets OPTIONS without a caller, also for `/`: Windows asks so before it signs in. */
  readonly answersOptions?: boolean;
  /** It checks its requests against the WebDAV locks itself, so its callers have connections that the tree does not hold to them. */
  readonly judgesLocks?: boolean;
  /** Called at its first request. */
  load(node: FaceNode): Promise<Pick<Hono<FaceEnv>, "fetch">>;
}

const METHODS = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"];

/** An app whose errors are answered as JSON. */
export function faceApp(): Hono<FaceEnv> {
  return withErrors(new Hono<FaceEnv>());
}

export function withErrors<App extends Hono<FaceEnv>>(app: App): App {
  app.onError(async (thrown, { env: { caller } }) =>
    errorResponse(caller ? await explained(thrown, caller.files.tree) : thrown)
  );
  app.notFound(({ req }) => {
    const fits = (method: string) =>
      app.router.match(method, req.path)[0].some(([[, route]]) => route.method === method);
    const allow = METHODS.filter((method) => fits(method === "HEAD" ? "GET" : method)).join(", ");
    return errorResponse(
      allow
        ? new HttpError(405, "EINVAL", `${req.path} takes ${allow}, not ${req.method}`, { allow })
        : new HttpError(404, "ENOENT", `There is no route ${req.method} ${req.path}: /api lists them`),
    );
  });
  return app;
}
