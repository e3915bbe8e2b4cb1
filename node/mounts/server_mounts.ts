import { type FileServer, plainAttr, type Principal, type RequestContext, S } from "../../9p/mod.ts";
import type { MountOptions, Namespace } from "../../namespace/mod.ts";
import { ctl } from "../../servers/ctl/mod.ts";
import { type Config, isolatedMounts, type MountConfig, type PartServers } from "../config/mod.ts";
import { documentNamesBehind } from "./document_names.ts";
import { fixedTree } from "./fixed_tree.ts";
import { isBelow } from "./entries.ts";
import { kvNamesBehind } from "./kv_names.ts";

type Server = FileServer<object>;
type Owned = { readonly uid: Principal; readonly gid: Principal };

/** Mounts the servers that run in processes of their own: each at its `at`, and all in `/srv`. */
export class ServerMounts {
  readonly srv: Server;

  /** `running` knows the servers of the configuration in force. */
  constructor(
    readonly owned: Owned,
    readonly call: RequestContext,
    readonly running: (name: string) => Server | undefined,
    readonly parts: PartServers,
  ) {
    const empty = ctl({}, owned) as Server;
    // Only the owner enters, so that /srv opens no second way to a server.
    const getattr = (root: object) => plainAttr(empty.qid(root), S.IFDIR | 0o500, owned.uid, owned.gid);
    this.srv = fixedTree({ ...empty, getattr }, "/srv has a folder for each server: use lux9 server add");
  }

  /** An empty tree stands for a server that a plan would start. */
  filesOf(name: string): Server {
    return this.running(name) ?? ctl({}, this.owned) as Server;
  }

  async mountAll(draft: Namespace, config: Config): Promise<void> {
    const { servers = {} } = config;
    for (const [name, { part }] of this.parts(config)) {
      await draft.mount(this.filesOf(name), part, this.call, {
        label: `srv:${name}`,
        isExportable: "by grant",
      });
    }
    // One that is below another comes first: mounting it later would ask the other for the path, and so start it.
    const placed = Object.entries(servers).flatMap(([name, { at, openTo }]) =>
      at ? [{ name, at, openTo }] : []
    );
    for (const { name, at, openTo } of placed.sort((a, b) => b.at.length - a.at.length)) {
      const isExportable = openTo?.includes("peers");
      const label = `srv:${name}${isExportable ? " (open to peers)" : ""}`;
      await draft.mount(this.filesOf(name), at, this.call, { label, isExportable, ...waysIn(config, name) });
    }
  }

  /** Does nothing where `/srv` is there already, or the user has taken the name. */
  async mountSrv(draft: Namespace, config: Config): Promise<void> {
    if (config.mounts.some((mount) => isBelow(mount, "srv"))) return;
    if (await draft.walkPath("/srv", this.call).then(() => true, () => false)) return;
    await draft.mount(this.srv, "/srv", this.call, { label: "srv" });
    for (const name of Object.keys(config.servers ?? {})) {
      await draft.mount(this.filesOf(name), `/srv/${name}`, this.call, {
        label: `srv:${name}`,
        ...waysIn(config, name),
      });
    }
  }

  /** A text that changes whenever other mounts would be made. */
  places(config: Config): string {
    const places = Object.entries(config.servers ?? {}).map((
      [name, { at, openTo, builtin }],
    ) => [name, at, openTo, builtin]);
    const parts = [...this.parts(config)].map(([name, { part }]) => [name, part]);
    return JSON.stringify([places, [...isolatedMounts(config).values()], parts]);
  }

  /** Whether the entry binds a path inside a server, which exists only while that server works. */
  isBoundBy(mount: MountConfig, config: Config): boolean {
    const roots = [
      ...Object.entries(config.servers ?? {}).flatMap(([name, { at }]) => [`/srv/${name}`, at ?? []].flat()),
      ...[...isolatedMounts(config).keys()].map(({ at }) => at),
      ...[...this.parts(config).values()].map(({ part }) => part),
    ];
    return "bind" in mount && roots.some((root) => mount.bind.startsWith(`${root}/`));
  }
}

function waysIn({ servers }: Config, name: string): Pick<MountOptions, "namesBehind"> {
  const { builtin } = servers?.[name] ?? {};
  return {
    namesBehind: builtin && { kv: kvNamesBehind, documents: documentNamesBehind, queue: undefined }[builtin],
  };
}
