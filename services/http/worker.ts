/** The Worker that serves HTTP. */
import { errnoOf, reasonOf, Tree } from "../../9p/mod.ts";
import { type Grant, SetupRights, Tokens } from "../../faces/access/mod.ts";
import { Files } from "../../faces/client/files/mod.ts";
import { Callers, CLIENT_TIMEOUT_MS, Gate, logFault, PartNotes } from "../../faces/http/mod.ts";
import { configureWeb } from "../../lib/io/http_client.ts";
import { supervised } from "../../lib/supervisor/mod.ts";
import type { PathLock } from "../../namespace/mod.ts";
import { listDirectory } from "../../os/libc/mod.ts";
import { ignoreErrnoSync, Subscribers } from "../../os/mod.ts";
import { delegatedUname, hasUser, loadUsers } from "../../node/users/mod.ts";
import { within } from "../../lib/async/pause.ts";
import { FACES } from "./faces.ts";
import { Listener } from "./listener.ts";
import type { Order, Report, Start } from "./messages.ts";
import { serveGrants } from "../setup/grant_socket.ts";
import type { NodeSetup } from "../setup/mod.ts";

const loadSetup = (): Promise<typeof import("../setup/mod.ts")> =>
  import(import.meta.resolve("../setup/mod.ts"));

const port = self as unknown as {
  onmessage: (event: MessageEvent<Order>) => void;
  postMessage(report: Report): void;
};

/** How long requests that are under way may take when the node stops. */
const DRAIN_MS = 1000;
/** After this idle time, V8 has collected the Worker's garbage, and libc can give it back. */
const REST_MS = 30_000;
const REST_CHECK_MS = 5000;

supervised();

/** Ends the wait for the answer to each report of a lock. */
const enforcing = new Map<number, () => void>();
let lastLockId = 0;
const brokenLocks = new Subscribers<[token: string]>();

// "stop" may come before the listeners are open.
let stop = (): void | Promise<void> => port.postMessage({ kind: "stopped" });

port.onmessage = ({ data }) => {
  if (data === "stop") return stop();
  if ("web" in data) return configureWeb(() => Promise.resolve(data.web));
  if ("enforced" in data) return enforcing.get(data.enforced)?.();
  if ("broken" in data) return brokenLocks.emit(data.broken);
  serve(data).catch((thrown) =>
    port.postMessage({ kind: "failed", errno: errnoOf(thrown), message: reasonOf(thrown) })
  );
};

// A fault in one request must not end all others.
addEventListener("unhandledrejection", (event) => survive(event, event.reason));
addEventListener("error", (event) => survive(event, event.error));

async function serve({ listens, home, socket, folder, version, users }: Start): Promise<void> {
  const known = loadUsers(users);
  const { owner, principals } = known;
  // The machine may have got the user since this Worker started.
  const isUser = (name: string | undefined) => hasUser(known, name) || hasUser(loadUsers(users), name);
  const parts = new PartNotes(folder);
  async function connect(grant: Grant, isOfWebdav?: true): Promise<Files> {
    const options = { uname: delegatedUname({ ...grant, isOfWebdav }), principals, sendsBytes: false };
    const tree = await Tree.dial({ net: "unix", path: socket }, options);
    return new Files(tree, parts.journalOf(grant, () => tree.client.end !== undefined));
  }
  const connectAsOwner = () =>
    Tree.dial({ net: "unix", path: socket }, { uname: delegatedUname({}), principals });
  async function ping(): Promise<void> {
    await using _tree = await connectAsOwner();
  }
  async function fingerprint(): Promise<string | undefined> {
    if (!listens.some(({ tls }) => tls.by === "mesh")) return undefined;
    const { authorityIn }: typeof import("./certificates/mod.ts") = await import(
      import.meta.resolve("./certificates/mod.ts")
    );
    const { fingerprintOf }: typeof import("../../faces/certificates/mod.ts") = await import(
      import.meta.resolve("../../faces/certificates/mod.ts")
    );
    const authority = await authorityIn(folder);
    return authority && fingerprintOf(authority.cert);
  }
  const sweep = (): Promise<void> => parts.sweep(connect).finally(() => setTimeout(sweep, CLIENT_TIMEOUT_MS));
  sweep();
  const callers = new Callers(new Tokens(folder), owner.name, connect, isUser);
  const visitors = new Callers(new Tokens(folder, "links"), owner.name, connect, isUser);
  const davCallers = new Callers(new Tokens(folder), owner.name, (grant) => connect(grant, true), isUser);
  const listeners: Listener[] = [];
  const outerUrls = () => listeners.flatMap(({ outerUrl }) => outerUrl ?? []);
  const stopping = new AbortController();
  const setupRights = new SetupRights();
  serveGrants(home, setupRights, stopping.signal).catch(logFault);
  let loadedSetup: Promise<NodeSetup> | undefined;
  const setup = () => loadedSetup ??= loadSetup().then((loaded) => new loaded.NodeSetup(home));
  const gate = new Gate(
    FACES,
    {
      version,
      home,
      folder,
      parts,
      hasUser: isUser,
      outerUrls,
      ping,
      enforceLock,
      brokenLocks,
      connectAsOwner,
      fingerprint,
      setupRights,
      setup,
    },
    callers,
    visitors,
    davCallers,
  );
  // Locks from before a restart bind other clients, also if no WebDAV request comes.
  if (ignoreErrnoSync(["ENOENT"], () => listDirectory(`${folder}/locks`))?.length) {
    await gate.load(FACES.find(({ judgesLocks }) => judgesLocks)!);
  }
  reportRests(gate);
  let hasStarted = false;
  function reportListeners(): void {
    if (!hasStarted) return;
    port.postMessage({
      kind: "listening",
      urls: listeners.map(({ url }) => url),
      outerUrls: outerUrls(),
      ports: listeners.map(({ port }) => port),
      waiting: listeners.flatMap(({ waiting }) => waiting ?? []),
    });
  }
  const errors: (string | undefined)[] = [];
  for (const [i, wanted] of listens.entries()) {
    const listener = await Listener.open(wanted, gate, (reason) => {
      if (errors[i] === reason) return;
      errors[i] = reason;
      port.postMessage({ kind: "troubles", troubles: errors.filter((each) => each !== undefined) });
    }, reportListeners);
    listeners.push(listener);
  }
  const all = listeners.flatMap((listener) => [listener, ...listener.claimLocalhost()]);
  stop = async () => {
    stopping.abort();
    await within(DRAIN_MS, Promise.allSettled(all.map((listener) => listener.close())));
    callers.close();
    visitors.close();
    davCallers.close();
    port.postMessage({ kind: "stopped" });
  };
  hasStarted = true;
  reportListeners();
}

async function enforceLock(token: string, lock: PathLock | undefined): Promise<void> {
  const id = ++lastLockId;
  port.postMessage({ kind: "lock", id, token, lock });
  await new Promise<void>((resolve) => enforcing.set(id, resolve));
  enforcing.delete(id);
}

function reportRests(gate: Gate): void {
  let reportedMs = 0;
  setInterval(() => {
    if (gate.askedAtMs === reportedMs || performance.now() - gate.askedAtMs < REST_MS) return;
    reportedMs = gate.askedAtMs;
    port.postMessage({ kind: "rested" });
  }, REST_CHECK_MS);
}

function survive(event: Event, thrown: unknown): void {
  event.preventDefault();
  logFault(thrown);
}
