import {
  type ErrorReport,
  type FileServer,
  type MaybePromise,
  NineError,
  type RequestContext,
  then,
} from "../9p/mod.ts";
import { Namespace } from "../namespace/mod.ts";
import { splitLines, splitWords } from "../lib/text/words.ts";
import { ctl, type CtlFile } from "../servers/ctl/mod.ts";
import { AuditLog } from "../node/audit/mod.ts";
import { Configuration } from "../node/config/mod.ts";
import { auditFolder, treeName } from "../node/home/mod.ts";
import { FileServers, TopPaths } from "../node/mounts/mod.ts";
import { NodePolicies } from "../node/policies/node_policies.ts";
import { configuration as configurationService } from "./configuration/service.ts";
import { listeners } from "./base/listeners/service.ts";
import { mounts } from "./mounts/service.ts";
import { RunningServices } from "../node/service/running_services.ts";
import type { Server, ServiceContext } from "../node/service/declaration.ts";
import { ChangingUsers, type Users } from "../node/users/mod.ts";
import { DECLARED, SERVICES } from "./declared.ts";

export interface NodeTree {
  /** The tree that clients see. */
  readonly server: FileServer<object, unknown>;
  /** The rules that are in force in it. */
  readonly policies: NodePolicies;
  readonly services: RunningServices;
  /** Keeps a failed request for `/log/errors`. */
  onError(report: ErrorReport): void;
  /** Syncs what was written to host folders and lets everything go. */
  close(): Promise<void>;
}

export type TreeOptions =
  & Pick<ServiceContext, "home" | "config" | "launch" | "onRested" | "restMs">
  & { readonly users: Users };

/** Puts the tree of a node together from its services. */
export async function buildTree(options: TreeOptions): Promise<NodeTree> {
  const users = new ChangingUsers(options.users);
  const { owner } = users;
  const owned = { uid: owner.name, gid: [...owner.groups][0] ?? owner.name };
  const call: RequestContext = { user: owner, signal: new AbortController().signal };
  const servers = new FileServers(users);
  const audit = new AuditLog(auditFolder(options.home), options.config.audit);
  const namespace = new Namespace(
    owned,
    (server) => servers.close(server),
    await treeName(options.home),
    audit,
  );
  const services = new RunningServices(SERVICES, options.config, namespace.server as Server);
  const paths = new TopPaths(DECLARED.paths);
  const policies = new NodePolicies(namespace, audit, owner, (name) => paths.isControl(name));
  const configuration: Configuration = new Configuration(options.home, {
    keys: DECLARED.keys,
    verify: (next, isEdit) => services.verify(next, isEdit),
    apply: (config, isEdit) => services.apply(config, isEdit, configuration.purpose === "force"),
    snapshot: () => services.get(configurationService).snapshot(),
    report: (message) => services.get(configurationService).report(message),
  }, options.config);
  const started = { version: options.launch?.version, pid: Deno.pid, startedAt: new Date().toISOString() };
  const context: ServiceContext = {
    ...options,
    users,
    paths,
    owned,
    call,
    namespace,
    servers,
    policies,
    audit,
    services,
    configuration,
    declared: DECLARED,
    get config() {
      return services.config;
    },
    status: () => ({
      ...started,
      home: options.home,
      ...Object.assign({}, ...services.all.map((service) => service.status?.())),
      rssBytes: Deno.memoryUsage().rss,
    }),
    serve: (duplex, who) => services.serve(duplex, who),
  };

  async function close(): Promise<void> {
    try {
      await configuration.stop();
      await services.stop();
    } finally {
      await servers.closeAll();
      await audit.close();
    }
  }

  try {
    const ctlFile = control(services, context);
    const top = ctl(() => Object.assign({ ctl: ctlFile }, ...services.all.map(({ files }) => files)), owned);
    await namespace.mount(givingWay(top as Server, context), "/", call, { label: "ctl", create: false });
    await services.start(context);
    await services.get(mounts).checkNewBinds();
    await configuration.start();
  } catch (thrown) {
    await close();
    throw thrown;
  }
  const server = services.get(listeners).engine.server as Server;
  return { server, policies, services, onError: (report) => services.onError(report), close };
}

/**
 * Hides a control file that is declared with `givesWay` while another member of the root's union has its name.
 * The node's own requests never find it, so that mounts are planned as if it were not there.
 */
function givingWay(top: Server, { declared, namespace, call: own }: ServiceContext): Server {
  async function walkIfFree(dir: object, name: string, call: RequestContext): Promise<object> {
    const isHidden = call === own || await namespace.walkPath(`/${name}`, own).then(() => true, () => false);
    if (isHidden) throw new NineError("ENOENT", `No ${name} in /`);
    return await top.walk(dir, name, call);
  }
  return {
    ...top,
    walk: (dir, name, call) =>
      declared.paths.get(name)?.givesWay ? walkIfFree(dir, name, call) : top.walk(dir, name, call),
  };
}

/** `/ctl`: hands each line to the service that has its first word. */
function control(services: RunningServices, { policies, audit }: ServiceContext): CtlFile {
  return {
    mode: 0o600,
    text: () => "",
    splitLines,
    command(line: string, by: RequestContext): MaybePromise<void> {
      const words = splitWords(line);
      const rule = policies.checkControl(words, by.user);
      const command = services.all.flatMap(({ commands }) => Object.entries(commands ?? {})).find(([word]) =>
        word === words[0]
      )?.[1];
      // The rest of a mesh's line may be a secret.
      const action = words[0] === "mesh" ? words.slice(0, 2).join(" ") : line;
      const record = () => audit.record({ user: by.user.name, action, path: "/ctl", effect: "allow", rule });
      if (command !== undefined) return then(command(line, by), record);
      const usages = services.all.flatMap(({ usage }) => usage ?? []);
      throw new NineError("EINVAL", `${JSON.stringify(line)}: write ${usages.join("; ")}`);
    },
  };
}
