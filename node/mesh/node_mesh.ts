import { type Call, errnoName, errnoOf, NineError, reasonOf } from "../../9p/mod.ts";
import type { Body, Role, Signer } from "../../mesh/member/mod.ts";
import { parseInvitation, recoverySigner } from "../../mesh/member/mod.ts";
import { ctl } from "../../servers/ctl/mod.ts";
import { Feed } from "../../servers/log/mod.ts";
import { allowedIn, changeConfig, deniedIn } from "../config/mod.ts";
import type { Exports } from "../exports/exports.ts";
import { isInMesh } from "../home/mod.ts";
import {
  checkInNoMesh,
  foundMesh,
  KeptMembership,
  MeshFolder,
  RunningMesh,
} from "../../mesh/membership/mod.ts";
import type { AgreedService } from "../services/agreed.ts";
import type { LogService } from "../services/log.ts";
import type { Server, ServiceContext } from "../services/service.ts";
import type { VolumeService } from "../services/volumes.ts";
import { meshFiles } from "./mesh_files.ts";
import { ControlLine } from "./control_line.ts";
import { MountedPeers } from "./mounted_peers.ts";
import { SharedCopies } from "./shared_copies.ts";
import { RecentMessages } from "./recent_messages.ts";
import { memberStatus, meshStatus } from "./status.ts";

const ROLES: readonly Role[] = ["member", "admin", "reader", "relay"];

/** What it needs of other services. */
export interface NodeMeshParts {
  readonly volumes: VolumeService;
  readonly log: LogService;
  readonly exports: Exports;
  readonly agreed: AgreedService;
}

/** The node in its mesh, if it is in one: `/mesh`, `/n`, and the volumes that it shares. */
export class NodeMesh {
  readonly #node: ServiceContext;
  readonly #parts: NodeMeshParts;
  readonly #events = new Feed();
  readonly #recent = new RecentMessages();
  #mesh: RunningMesh | undefined;
  #copies: SharedCopies | undefined;

  constructor(node: ServiceContext, parts: NodeMeshParts) {
    this.#node = node;
    this.#parts = parts;
  }

  /** Serves `/mesh` at once, and calls the others meanwhile. */
  async start(): Promise<void> {
    const { home } = this.#node;
    if (!isInMesh(home)) return;
    const folder = MeshFolder.of(home);
    const mesh = this.#running(folder, new KeptMembership(folder));
    await this.#serve(mesh);
    mesh.start().catch((thrown) => this.#trouble("mesh", thrown));
  }

  /** What a line of `/mesh/ctl` says, or one of `/ctl` behind `mesh`. */
  async command(text: string, by: Call): Promise<void> {
    const line = ControlLine.of(text);
    if (line.verb === "init") return await this.#found(line);
    if (line.verb === "join") return await this.#join(line);
    const mesh = this.#mesh;
    const copies = this.#copies;
    if (mesh === undefined || copies === undefined) {
      throw new NineError(
        "ENOENT",
        "This node is in no mesh: lux9 mesh init NAME founds one, lux9 join INVITATION joins one",
      );
    }
    switch (line.verb) {
      case "invite":
        return this.#invite(mesh, copies, line);
      case "revoke":
        return this.#revoke(mesh, copies, line.at(0), signerOf(line));
      case "role":
        return mesh.kept.write(newRole(mesh.kept, line), signerOf(line));
      case "leave":
        return await this.#leave(mesh, copies);
      case "add-voter":
        return await (await this.#parts.agreed.load()).addVoter(line.at(0), by.signal);
      case "remove-voter":
        return await (await this.#parts.agreed.load()).removeVoter(line.at(0), by.signal);
      case "reset-voters":
        return await (await this.#parts.agreed.load()).resetVoters(signerOf(line), by.signal);
      case "pause":
      case "resume":
        return await mesh.pause(line.verb === "pause");
      case "allow":
      case "deny":
        return this.#export(mesh, line);
      case "share":
        return await copies.share(line);
      case "unshare":
        return copies.unshare(line.at(0));
      case "subscribe":
        return await copies.subscribe(line, by);
      case "contents":
        return await copies.choose(line);
      case "unsubscribe":
        return await copies.unsubscribe(line, by);
    }
  }

  async close(): Promise<void> {
    await this.#mesh?.close();
  }

  async #found(line: ControlLine): Promise<void> {
    const { home } = this.#node;
    await this.#closeIfExpelled();
    const kept = foundMesh(home, { mesh: line.at(0), node: line.at(1), recovery: line.at(2) });
    const mesh = this.#running(MeshFolder.of(home), kept);
    await this.#serve(mesh);
    await mesh.start();
  }

  async #join(line: ControlLine): Promise<void> {
    const { home } = this.#node;
    const invitation = parseInvitation(line.at(0), Math.floor(Date.now() / 1000));
    await this.#closeIfExpelled();
    checkInNoMesh(home);
    const folder = MeshFolder.of(home);
    const mesh = this.#running(folder, new KeptMembership(folder, invitation.mesh));
    try {
      await mesh.join(invitation, line.at(1));
    } catch (thrown) {
      await mesh.close();
      throw thrown;
    }
    await this.#serve(mesh);
  }

  /** The home's files decide whether the node may enter a mesh, and a removal that it has just heard of is written only at close. */
  async #closeIfExpelled(): Promise<void> {
    const self = this.#mesh?.kept.self;
    if (self?.removed || self?.isForked) await this.close();
  }

  #running(folder: MeshFolder, kept: KeptMembership): RunningMesh {
    const { config } = this.#node;
    return new RunningMesh({
      folder,
      kept,
      config: config.mesh,
      version: String(this.#node.status().version),
      onStream: (key) => this.#parts.agreed.loaded?.links?.renew(key),
      onAgreed: (key, bytes) => this.#parts.agreed.receive(key, bytes),
      onEvent: (event) => this.#events.push(() => ({ time: new Date().toISOString(), ...event })),
      onTrouble: (about, reason) => this.#trouble(about, new NineError("EIO", reason)),
    });
  }

  /** Shows a mesh in the tree, and what it has. */
  async #serve(mesh: RunningMesh): Promise<void> {
    const { home, namespace, owned, call, policies } = this.#node;
    const { volumes, exports, agreed } = this.#parts;
    await agreed.enter(mesh);
    mesh.use({ changed: () => agreed.loaded?.membershipChanged() });
    const failed = (about: string, reason: string) => this.#trouble(about, new NineError("EIO", reason));
    const copies = new SharedCopies({ home, call, mesh, volumes, policies, onTrouble: failed });
    policies.onChanged = () => copies.changed();
    const files = ctl(
      meshFiles({
        status: async () => ({
          ...meshStatus(mesh, await copies.status()),
          ...agreed.loaded?.links && { agreed: agreed.loaded.voters },
        }),
        voters: async () => (await agreed.load()).voters,
        dag: () => agreed.loaded?.blocks ?? [],
        members: () => memberStatus(mesh),
        copiesWith: (node) => copies.copiesWith(node),
        ping: (node) => mesh.ping(node),
        netcheck: () => mesh.netcheck(),
        command: (line, by) => this.command(line, by),
        events: this.#events,
      }),
      owned,
    );
    this.#hide();
    await namespace.mount(files as Server, "/mesh", call, { label: "mesh", create: false });
    this.#mesh = mesh;
    this.#copies = copies;
    mesh.use(copies);
    mesh.use(new MountedPeers(this.#node, mesh, exports, failed));
  }

  /** Takes `/mesh` out of the tree, if it is there. */
  #hide(): void {
    if (this.#mesh !== undefined) this.#node.namespace.unmount("/mesh", this.#node.call, "mesh");
    this.#mesh = this.#copies = undefined;
  }

  /** Whoever had the name that is given away is removed at once: it is lost, or not what it was. */
  #invite(mesh: RunningMesh, copies: SharedCopies, line: ControlLine): void {
    const replaces = line.option("replaces");
    if (replaces === mesh.kept.self!.name) {
      throw new NineError(
        "EINVAL",
        `${replaces} is this node: replace it on another admin. lux9 mesh role NODE admin makes one`,
      );
    }
    if (replaces !== undefined && mesh.kept.members.some(({ name }) => name === replaces)) {
      this.#revoke(mesh, copies, replaces);
    }
    mesh.kept.write(invitation(line));
  }

  #revoke(mesh: RunningMesh, copies: SharedCopies, name: string, signer?: Signer): void {
    const { key } = mesh.kept.named(name);
    if (key === mesh.kept.key) {
      throw new NineError("EINVAL", `${name} is this node: lux9 mesh leave takes it out of the mesh`);
    }
    mesh.kept.write({ kind: "remove", member: key, counts: copies.countsOf(key) }, signer);
  }

  async #leave(mesh: RunningMesh, copies: SharedCopies): Promise<void> {
    if (!mesh.kept.self!.removed) await mesh.leave(copies.countsOf(mesh.kept.key));
    await mesh.close();
    this.#hide();
    MeshFolder.of(this.#node.home).remove();
    await this.#parts.agreed.enter(undefined);
    this.#node.policies.setMesh({ roles: new Map(), shared: [] });
  }

  #export(mesh: RunningMesh, line: ControlLine): void {
    const [node, path] = [line.at(0), line.at(1)];
    if (line.verb === "allow") mesh.kept.named(node);
    if (!path.startsWith("/")) {
      throw new NineError(
        "EINVAL",
        `${JSON.stringify(path)} is no path of this node's tree: write it as /data`,
      );
    }
    const config = changeConfig(
      this.#node.home,
      (text) =>
        line.verb === "deny"
          ? deniedIn(text, node, path)
          : allowedIn(text, node, path, { write: line.has("write"), compute: line.has("compute") }),
    );
    if (config === undefined) {
      throw new NineError("ENOENT", `${node} is not allowed anything at ${path}: see "export" in lux9.yaml`);
    }
    this.#parts.exports.set(config.export ?? []);
  }

  #trouble(about: string, thrown: unknown): void {
    const reason = this.#mesh?.withNames(reasonOf(thrown)) ?? reasonOf(thrown);
    if (!this.#recent.isNew(`${about}\n${reason}`)) return;
    this.#parts.log.error({
      user: this.#node.owned.uid,
      request: about === "mesh" ? about : `mesh ${about}`,
      path: about === "mesh" ? "/mesh" : `/mesh/peers/${about}`,
      code: errnoName(errnoOf(thrown)),
      reason,
    });
  }
}

/** The key on paper, where it was typed; else this node signs. */
function signerOf(line: ControlLine): Signer | undefined {
  const recovery = line.option("recovery");
  return recovery === undefined ? undefined : recoverySigner(recovery);
}

function newRole(kept: KeptMembership, line: ControlLine): Body {
  const role = line.at(1) as Role;
  if (!ROLES.includes(role)) {
    throw new NineError("EINVAL", `${JSON.stringify(role)} is no role: write ${ROLES.join(", ")}`);
  }
  return { kind: "role", member: kept.named(line.at(0)).key, role };
}

function invitation(line: ControlLine): Body {
  const replaces = line.option("replaces");
  return {
    kind: "invite",
    key: line.at(0),
    role: line.oneOf("role", ROLES),
    expires: line.number("expires"),
    uses: line.number("uses"),
    ...replaces !== undefined && { replaces },
  };
}
