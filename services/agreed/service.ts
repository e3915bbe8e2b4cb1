import { join } from "node:path";
import { NineError, plainAttr, Qt, reasonOf, type RequestContext, S, type User } from "../../9p/mod.ts";
import { namesOf } from "../../namespace/mod.ts";
import type { Deed, Handover, NodeAgreed } from "../../mesh/consensus/agreed/mod.ts";
import { agreedJournal, isJournalUsed } from "../../mesh/home/mod.ts";
import { isInMesh } from "../../node/home/mod.ts";
import { PolicyReports } from "../../node/policies/policy_reports.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import { log } from "../base/log/service.ts";
import { refused } from "../base/refused/service.ts";
import {
  declareService,
  type Server,
  type Service,
  type ServiceContext,
} from "../../node/service/declaration.ts";

const PATH = "/agreed";
/** The same trouble is logged once in this time, ms. */
const REPEAT_MS = 60_000;

export interface AgreedService extends Service {
  /** Undefined until somebody uses it. */
  readonly loaded: NodeAgreed | undefined;
  load(): Promise<NodeAgreed>;
  /** Called by the service `handover`, which starts later. */
  setHandover(handover: Handover): void;
  /** The node is in this mesh from now on, or in none. */
  enter(mesh: RunningMesh | undefined): Promise<void>;
  /** Takes what a member says about `/agreed`. */
  receive(peer: string, bytes: Uint8Array): Promise<void>;
}

/** `/agreed`: files with one order in the whole mesh. Nothing of it is loaded until a client or a member uses it. */
export const agreed = declareService({
  name: "agreed",
  needs: { log, refused },
  paths: { agreed: { kind: "control", openTo: ["translators"] } },
  home: ["agreed.d"],
  async start(node, { log, refused }): Promise<AgreedService> {
    const { home, paths, namespace, owned, call, audit, policies } = node;
    let mesh: RunningMesh | undefined;
    let loading: Promise<NodeAgreed> | undefined;
    let loaded: NodeAgreed | undefined;
    const handover = Promise.withResolvers<Handover>();
    let isWanted = false;
    let isClosed = false;
    let logged = { reason: "", ms: 0 };

    function onError(thrown: unknown, path = PATH): void {
      const reason = reasonOf(thrown);
      const ms = performance.now();
      if (reason === logged.reason && ms < logged.ms + REPEAT_MS) return;
      logged = { reason, ms };
      log.failure("agreed", path, thrown);
    }

    function onDeed({ action, path, effect, reason }: Deed, user: User): void {
      const isRecorded = action === "read"
        ? policies.policy.at(namespace.aliases.ofPath(namesOf(path))).verdicts(user).auditsReads
        : audit.recordsOwner;
      const rule = effect === "deny" ? reason! : reason ? `owner; ${reason}` : "owner";
      if (isRecorded) audit.record({ user: user.name, action, path, effect, rule });
    }

    async function make(): Promise<NodeAgreed> {
      const { NodeAgreed }: typeof import("../../mesh/consensus/agreed/mod.ts") = await import(
        import.meta.resolve("../../mesh/consensus/agreed/mod.ts")
      );
      const { AgreedPolicies }: typeof import("../../node/policies/agreed_policies.ts") = await import(
        import.meta.resolve("../../node/policies/agreed_policies.ts")
      );
      const warn = (path: string, reason: string) =>
        log.error({ user: owned.uid, request: "policy", path, code: "warning", reason });
      const reports = new PolicyReports(owned.uid, refused.texts, warn);
      const inForce = new AgreedPolicies(join(home, "agreed.d", "policies"), policies, reports);
      return new NodeAgreed({
        home,
        owned,
        onDeed,
        handover: () => handover.promise,
        refusedTexts: refused.texts,
        onError,
        onPolicies: (files) => inForce.update(files),
        lastPolicy: (name) => inForce.accepted.last(name),
        checkPolicy: (name, text) => policies.checkAgreed(name, text),
        policyReports: reports,
        onChanged: (events) => void namespace.changed(events, call).catch(onError),
      });
    }

    function open(): Promise<NodeAgreed> {
      if (isClosed) throw new NineError("ENOTCONN", "The node is stopping");
      return loading = (loading ?? make()).then(async (made) => {
        await made.open(mesh);
        // Members may have come meanwhile.
        made.membershipChanged();
        return loaded = made;
      });
    }

    async function enter(next: RunningMesh | undefined): Promise<void> {
      mesh = next;
      const isUsed = isJournalUsed(agreedJournal(home)) || isJournalUsed(agreedJournal(home, mesh?.kept.key));
      if (loading || isWanted || isUsed) await open();
    }

    const load = () => loading ?? open();
    if (!isInMesh(home)) await enter(undefined);
    const server = lazyServer(async () => (await load()).server, node);
    paths.defaults.set("agreed", server);
    await namespace.mount(server, PATH, call, { label: "agreed" });
    return {
      get loaded() {
        return loaded;
      },
      load,
      setHandover: handover.resolve,
      enter,
      async receive(peer, bytes) {
        isWanted = true;
        if (mesh) await (await load()).links?.receive(peer, bytes);
      },
      status() {
        const agreedConflicts = loaded?.conflicts ?? [];
        return agreedConflicts.length > 0 ? { agreedConflicts } : {};
      },
      async stop() {
        isClosed = true;
        await (await loading?.catch(() => undefined))?.close();
      },
    };
  },
});

/** A placeholder that loads the server at the first request beyond the root's attributes. */
function lazyServer(load: () => Promise<Server>, { owned, call }: ServiceContext): Server {
  const root = {};
  const rootQid = { type: Qt.DIR, version: 0, path: 0 };
  let real: Server | undefined;
  let realRoot: object | undefined;

  const forward = (name: keyof Server) => {
    const act = (...args: unknown[]): unknown => {
      if (real) return (real[name] as typeof act)(...args.map((arg) => arg === root ? realRoot : arg));
      return load().then(async (server) => {
        realRoot = await server.attach("", call);
        real = server;
        return act(...args);
      });
    };
    return act;
  };
  const names = [
    ...["walk", "setattr", "open", "create", "make", "link", "close", "read", "write"] as const,
    ...["list", "fsync", "remove", "rename"] as const,
  ];
  const getxattr = forward("getxattr") as NonNullable<Server["getxattr"]>;
  return {
    ...Object.fromEntries(names.map((name) => [name, forward(name)])) as unknown as Server,
    attach: () => root,
    qid: (node) => node === root ? rootQid : real!.qid(node),
    name: (node) => node === root ? "/" : real!.name(node),
    parent: (node) => node === root || real!.parent(node) === realRoot ? root : real!.parent(node),
    getattr: (node, handle, by: RequestContext) =>
      node === root
        ? plainAttr(rootQid, S.IFDIR | 0o755, owned.uid, owned.gid)
        : real!.getattr(node, handle, by),
    locks: (node, handle) => real?.locks?.(node === root ? realRoot! : node, handle),
    listxattr: (node, by) => node === root ? [] : real!.listxattr!(node, by),
    getxattr(node, name, by) {
      // ls -l asks every name for its access lists.
      if (real || name === "user.lux9.state") return getxattr(node, name, by);
      throw new NineError("ENODATA", `There is no attribute ${name}`);
    },
  };
}
