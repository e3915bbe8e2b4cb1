import { NO_MESH } from "../../node/policies/node_policies.ts";
import {
  errnoName,
  errnoOf,
  type FileServer,
  NineError,
  reasonOf,
  type RequestContext,
} from "../../9p/mod.ts";
import type { NodeAgreed } from "../../mesh/consensus/agreed/mod.ts";
import {
  ControlLine,
  memberStatus,
  meshFiles,
  type MeshStatus,
  meshStatus,
  RecentMessages,
  runCommand,
  signerOf,
} from "../../mesh/control/mod.ts";
import type { Exports } from "../../mesh/remote_trees/exports/mod.ts";
import { parseInvitation } from "../../mesh/membership/mod.ts";
import {
  checkInNoMesh,
  foundMesh,
  joinWithoutNode,
  MeshFolder,
  meshIdentityOf,
  pinOf,
  RunningMesh,
  StoredMembership,
  takesNewIdentity,
} from "../../mesh/runtime/mod.ts";
import { MountedPeers } from "../../mesh/remote_trees/mounts/mod.ts";
import { MeshVolumes, type Occasion, type VolumeHost } from "../../mesh/replication/shares/mod.ts";
import { ctl, splitWords } from "../../servers/ctl/mod.ts";
import { Feed, type Log } from "../../servers/log/mod.ts";
import { answerAttestLine, type AttestedMembers, attestedMembers, type MeasuredParts } from "./attest/mod.ts";
import type { ComputedFiles } from "../translators/computed_files.ts";
import { type Config, unsharedIn } from "../../node/config/mod.ts";
import { isInMesh } from "../../node/home/mod.ts";
import { allowedNodes } from "./grant_lines.ts";
import { lostOperations } from "./lost_operations.ts";
import { OptionalPortMapping } from "./optional_port_mapping.ts";
import { computeMesh } from "./compute_mesh.ts";
import { RemoteAdmin } from "./remote_admin.ts";
import { SharedModules } from "./shared_modules.ts";
import { type MountedVolumes, volumeHost } from "./volume_host.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";
import { inNoMesh } from "./mesh_access.ts";
import { changeExport, changeGrant } from "./right_lines.ts";
import { networkInterfaces } from "../../lib/io/network_interfaces.ts";
import { BoundNames } from "./bound_names.ts";
import { endOwnFork } from "./end_own_fork.ts";
import { cancelPendingInvitations } from "./revoked_invitations.ts";

/** The services that the mesh needs. */
export interface NodeMeshParts extends Pick<VolumeHost, "copyFromVault" | "foldersOf"> {
  readonly volumes: MountedVolumes;
  readonly log: Pick<Log, "error">;
  readonly exports: Exports;
  readonly computed: Pick<ComputedFiles, "module" | "askForModules" | "computeIn">;
  readonly servers: MeasuredParts["servers"];
  /** Called when the node has entered a mesh, so that other services can attach their parts. */
  onEntered(mesh: RunningMesh): void;
  /** Takes the changes that a member has left in vaults. */
  catchUpFromVaults(member: string): Promise<void>;
  /** Throws EBUSY if this line of `/mesh/ctl` would cut off the last copy of contents. */
  guardLastCopy(words: string[]): Promise<void>;
  readonly agreed: {
    readonly loaded: NodeAgreed | undefined;
    load(): Promise<NodeAgreed>;
    enter(mesh: RunningMesh | undefined): Promise<void>;
    receive(peer: string, bytes: Uint8Array): Promise<void>;
  };
}

/** The node in its mesh, if it is in one: `/mesh`, `/n`, and the volumes that it shares. */
export class NodeMesh {
  readonly #node: ServiceContext;
  readonly #parts: NodeMeshParts;
  readonly #events = new Feed();
  readonly #recent = new RecentMessages();
  #mesh: RunningMesh | undefined;
  #volumes: MeshVolumes | undefined;
  #attested: AttestedMembers | undefined;
  #status: ((isPassive: boolean) => Promise<MeshStatus>) | undefined;
  #names: BoundNames | undefined;
  #wasCopied = false;
  #admin: RemoteAdmin | undefined;
  #upnp: OptionalPortMapping | undefined;

  constructor(node: ServiceContext, parts: NodeMeshParts) {
    this.#node = node;
    this.#parts = parts;
  }

  get running(): RunningMesh | undefined {
    return this.#mesh;
  }

  /** Whether a member meets the level of attestation that a share requires. */
  isAttested(share: string, member: string): boolean {
    return this.#volumes?.isAttested(share, member) ?? false;
  }

  get volumes(): MeshVolumes | undefined {
    return this.#volumes;
  }

  /** The status without dialling any member. */
  passiveStatus(): Promise<MeshStatus> | undefined {
    return this.#status?.(true);
  }

  /** Serves `/mesh` at once, and dials the other members in the background. */
  async start(): Promise<void> {
    const { home } = this.#node;
    if (!isInMesh(home)) return;
    const folder = MeshFolder.of(home);
    const mesh = this.#running(folder, new StoredMembership(folder));
    folder.notePlace();
    await this.#serve(mesh);
    await cancelPendingInvitations(home, mesh).catch((thrown) => this.#reportError("mesh", thrown));
    mesh.start().catch((thrown) => this.#reportError("mesh", thrown));
  }

  /** Runs a line of `/mesh/ctl`, or the rest of a line of `/ctl` that starts with `mesh`. */
  async command(text: string, by: RequestContext): Promise<void> {
    const line = new ControlLine(text);
    if (line.verb === "init") return await this.#found(line);
    if (line.verb === "join") return await this.#join(line);
    const mesh = this.#mesh;
    const volumes = this.#volumes;
    if (mesh === undefined || volumes === undefined) throw inNoMesh();
    if (mesh.kept.membership.volumes.size > 0 && mayCutOff(line)) {
      const words = splitWords(text);
      const namesShare = ["pause", "unshare", "unsubscribe"].includes(line.verb) && words.length > 1;
      await this.#parts.guardLastCopy(namesShare ? words.with(1, volumes.find(words[1]).name) : words);
    }
    const rights = { context: this.#node, mesh, boundNames: this.#names!, attested: this.#attested! };
    switch (line.verb) {
      case "leave":
        return await this.#leave(mesh, volumes);
      case "add-voter":
        return await (await this.#parts.agreed.load()).addVoter(line.at(0), by.signal);
      case "remove-voter":
        return await (await this.#parts.agreed.load()).removeVoter(line.at(0), by.signal);
      case "reset-voters":
        return await (await this.#parts.agreed.load()).resetVoters(signerOf(line), by.signal);
      case "administer":
        return await this.#admin!.open(line.at(0));
      case "allow":
      case "deny":
        return await changeExport(line, rights);
      case "grant":
      case "withdraw":
        return await changeGrant(line, rights);
      case "inherit":
        this.#names!.inherit(line.at(0));
        return await this.configure(this.#node.config, "change");
      case "revoke":
      case "role":
      case "invite": {
        const name = line.verb === "invite" ? line.option("replaces") : line.at(0);
        const member = mesh.kept.members.find((one) => one.name === name);
        // Once a member may not write, only those of its changes count that have arrived. A connected one has sent them.
        if (member && member.key !== mesh.kept.key && (mesh.peer(member.key)?.way ?? "away") === "away") {
          await this.#parts.catchUpFromVaults(member.key);
          by.signal.throwIfAborted();
        }
        return await runCommand(line, mesh, volumes, by);
      }
      case "share":
      case "unshare": {
        const namesShare = line.verb === "unshare" || line.has("owner");
        const local = namesShare ? mesh.settings.copies[volumes.find(line.at(0)).id]?.name : line.at(0);
        await runCommand(line, mesh, volumes, by);
        if (!this.#node.config.shares?.some(({ volume }) => volume === local)) return;
        // The entry would undo the command at the next `lux9 apply`.
        volumes.shares.release(local);
        await this.#node.configuration.edit(
          `${line.verb} ${local}`,
          (text) => unsharedIn(text, local),
        );
        return;
      }
      default:
        return await runCommand(line, mesh, volumes, by);
    }
  }

  /** Applies the keys `mesh`, `shares` and `subscriptions`. Subscribing goes on in the background. */
  async configure(config: Config, occasion: Occasion): Promise<void> {
    this.#names?.configure(config);
    this.#volumes?.declared.set(config.subscriptions ?? []);
    this.#volumes?.shares.set(config.shares ?? [], occasion);
    this.#attested?.changed();
    await this.#mesh?.configure(config.mesh);
    await this.#upnp?.set(config.mesh?.upnp === true);
  }

  async close(): Promise<void> {
    await this.#mesh?.close();
  }

  /** A member that listens must be able to list its addresses. This throws before a membership is stored. */
  #checkOwnAddresses(): void {
    if (this.#node.config.mesh?.listen?.length !== 0) networkInterfaces();
  }

  async #found(line: ControlLine): Promise<void> {
    this.#checkOwnAddresses();
    const { home } = this.#node;
    await this.#closeIfExpelled();
    const tpm = await pinOf(this.#node.config.mesh);
    const kept = foundMesh(home, { mesh: line.at(0), node: line.at(1), recovery: line.at(2), tpm });
    const mesh = this.#running(MeshFolder.of(home), kept);
    await this.#serve(mesh);
    await mesh.start();
  }

  async #join(line: ControlLine): Promise<void> {
    this.#checkOwnAddresses();
    const { home } = this.#node;
    const invitation = parseInvitation(line.at(0), Math.floor(Date.now() / 1000));
    await this.#closeIfExpelled();
    const folder = MeshFolder.of(home);
    const now = meshIdentityOf(folder);
    if (now && takesNewIdentity({ ...now, isCopy: this.#isCopy }, invitation.mesh, line.at(1))) {
      if (!now.isExpelled && folder.copiedAs !== "files") {
        folder.noteClonedDisk();
        throw new NineError(
          "EBUSY",
          `Two data directories have the keys of ${now.node} and its volumes, as on a cloned disk. To give this one new keys, run lux9 down, then join again`,
        );
      }
      return await this.#joinAnew(line.at(0), line.at(1));
    }
    checkInNoMesh(home, invitation.mesh);
    const mesh = this.#running(folder, new StoredMembership(folder, invitation.mesh));
    try {
      await mesh.join(invitation, line.at(1));
    } catch (thrown) {
      await mesh.close();
      throw thrown;
    }
    await this.#serve(mesh);
  }

  async #joinAnew(invitation: string, name: string): Promise<void> {
    const { home, config } = this.#node;
    await this.close();
    try {
      await joinWithoutNode(home, invitation, name, String(this.#node.status().version), config.mesh);
    } finally {
      const folder = MeshFolder.of(home);
      const mesh = this.#running(folder, new StoredMembership(folder));
      await this.#serve(mesh);
      await mesh.start();
    }
  }

  get #isCopy(): boolean {
    return this.#wasCopied || this.#mesh?.twins.has(this.#mesh.kept.key) === true;
  }

  /** The home's files decide whether the node may enter a mesh, and a removal that it has just heard of is written only at close. */
  async #closeIfExpelled(): Promise<void> {
    const self = this.#mesh?.kept.self;
    if (self?.removed || self?.isForked) await this.close();
  }

  #running(folder: MeshFolder, kept: StoredMembership): RunningMesh {
    return new RunningMesh({
      folder,
      kept,
      config: this.#node.config.mesh,
      streams: this.#node.declared.streams,
      version: String(this.#node.status().version),
      onStream: (key) => this.#parts.agreed.loaded?.links?.renew(key),
      onAgreed: (key, bytes) => this.#parts.agreed.receive(key, bytes),
      onEvent: (event) => this.#events.push(() => ({ time: new Date().toISOString(), ...event })),
      onError: (about, reason) => this.#reportError(about, new NineError("EIO", reason)),
    });
  }

  /** Mounts `/mesh`, and attaches shared volumes, `/n` and `/agreed` to the mesh. */
  async #serve(mesh: RunningMesh): Promise<void> {
    const { namespace, owned, call, policies } = this.#node;
    const { exports, agreed } = this.#parts;
    await mesh.lastSeen.start();
    mesh.use(mesh.lastSeen);
    await agreed.enter(mesh);
    mesh.use({ changed: () => agreed.loaded?.membershipChanged() });
    const onError = (about: string, reason: string) => this.#reportError(about, new NineError("EIO", reason));
    // Before the other parts, so that none of them acts on a changed name with the rights of its former bearer.
    const names = new BoundNames(this.#node, mesh.kept, (reason) => onError("mesh", reason));
    mesh.use(names);
    const { servers, computed: { module } } = this.#parts;
    const attested = attestedMembers(this.#node, mesh, { exports, servers, module, onError });
    const { copyFromVault, foldersOf } = this.#parts;
    const host = { ...volumeHost(this.#node, this.#parts.volumes), copyFromVault, foldersOf };
    const volumes = new MeshVolumes({
      mesh,
      host,
      onError,
      meets: (key, level) => attested.meets(key, level),
    });
    attested.judged.subscribe(() => volumes.changed());
    mesh.use({ close: policies.changed.subscribe(() => volumes.changed()) });
    mesh.use({ close: this.#parts.volumes.volumes.leaving.subscribe((name) => volumes.removed(name)) });
    const upnp = new OptionalPortMapping(mesh, (reason) => onError("mesh", reason));
    const status = async (isPassive: boolean): Promise<MeshStatus> => ({
      ...meshStatus(mesh, await volumes.status(isPassive)),
      ...names.reused.length > 0 && { reusedNames: names.reused },
      ...this.#isCopy && { isCopy: true },
      ...volumes.shares.waiting.length > 0 && { waitingShares: volumes.shares.waiting },
      ...volumes.shares.overruled.length > 0 && { overruledShares: volumes.shares.overruled },
      ...upnp.mapping && { upnp: upnp.mapping },
      ...volumes.declared.waiting.length > 0 && { waiting: volumes.declared.waiting },
      ...attested.unmet.length > 0 && { unattested: attested.unmet },
      ...agreed.loaded?.links && mesh.kept.self!.role !== "relay" && { agreed: agreed.loaded.voters },
    });
    const files = ctl(
      meshFiles({
        status: () => status(false),
        async voters() {
          if (mesh.kept.self!.only) {
            throw new NineError("EACCES", "A guest takes no part in /agreed: ask a member for the voters");
          }
          return (await agreed.load()).voters;
        },
        allowed: () => allowedNodes(policies.inForce(this.#node.config), mesh.kept.members),
        dag: () => agreed.loaded?.blocks ?? [],
        members: () => memberStatus(mesh),
        checkWays: () => mesh.checkWays(),
        copiesWith: (node) => volumes.copiesWith(node),
        ping: (node) => mesh.ping(node),
        async netcheck() {
          // First, so that the members try the mapped address too.
          const mapping = await upnp.check();
          return { ...await mesh.netcheck(), ...mapping && { upnp: mapping } };
        },
        command: (line, by) => this.command(line, by),
        attest: (line) => answerAttestLine(line, mesh.kept, attested),
        events: this.#events,
      }),
      owned,
    );
    this.#unmount();
    await namespace.mount(files as FileServer<object>, "/mesh", call, { label: "mesh", create: false });
    this.#mesh = mesh;
    this.#wasCopied = MeshFolder.of(this.#node.home).copiedAs !== undefined;
    this.#volumes = volumes;
    this.#status = status;
    this.#upnp = upnp;
    this.#names = names;
    this.#attested = attested;
    mesh.use(upnp);
    mesh.use(attested);
    mesh.use(volumes);
    mesh.use(endOwnFork(mesh, (thrown) => this.#reportError("mesh", thrown)));
    mesh.use(lostOperations(mesh, volumes, call, (thrown) => this.#reportError("mesh", thrown)));
    mesh.use(this.#admin = new RemoteAdmin(this.#node, mesh));
    mesh.use(new MountedPeers(this.#node, mesh, exports, onError));
    this.#shareModules(mesh, volumes);
    this.#parts.onEntered(mesh);
    // The configuration may have changed while the node was joining.
    await this.configure(this.#node.config, "start");
  }

  #shareModules(mesh: RunningMesh, shared: MeshVolumes): void {
    const { namespace, call, policies } = this.#node;
    const { volumes, exports, computed } = this.#parts;
    const modules = new SharedModules(mesh, {
      call,
      volume: (name) => volumes.volumes.server(name),
      placesOf: (name) => volumes.placesOf(name),
      module: computed.module,
      isAttested: (share, member) => shared.isAttested(share, member),
      async mayHave(node, volume, module) {
        const file = await namespace.walkPath(`/translators/${module}/module.wasm`, call);
        namespace.checkRules(file, "read", { ...call, user: exports.user(node) });
        return policies.maySync(node, volume);
      },
    });
    mesh.use(modules);
    computed.askForModules((output, name) => modules.find(output, name));
    computed.computeIn(computeMesh(mesh, shared, policies, (name) => volumes.placesOf(name)));
    mesh.use({ close: () => computed.computeIn(undefined) });
  }

  /** Takes `/mesh` out of the tree, if it is there. */
  #unmount(): void {
    if (this.#mesh !== undefined) this.#node.namespace.unmount("/mesh", this.#node.call, "mesh");
    this.#mesh =
      this.#volumes =
      this.#attested =
      this.#status =
      this.#upnp =
      this.#names =
        undefined;
  }

  async #leave(mesh: RunningMesh, volumes: MeshVolumes): Promise<void> {
    // A copy's farewell would remove the original too.
    if (!mesh.kept.self!.removed && !this.#isCopy) await mesh.leave(volumes.countsOf(mesh.kept.key));
    await mesh.close();
    this.#unmount();
    MeshFolder.of(this.#node.home).remove();
    await this.#parts.agreed.enter(undefined);
    this.#node.policies.setMesh(NO_MESH);
  }

  #reportError(about: string, thrown: unknown): void {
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

/** Whether a line can take a node out of the exchange of a volume. */
function mayCutOff(line: ControlLine): boolean {
  return ["leave", "revoke", "role", "pause", "unshare", "unsubscribe", "contents"].includes(line.verb) ||
    line.has("replaces") || line.verb === "share" && (line.has("with") || line.has("require"));
}
