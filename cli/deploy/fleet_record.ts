import { join } from "node:path";
import { z } from "zod";
import { Serial } from "../../lib/async/serial.ts";
import { MeshFolder, StoredMembership } from "../../mesh/runtime/mod.ts";
import { parseJson } from "../../node/releases/manifest/mod.ts";
import { ignoreErrno, replaceFile } from "../../os/mod.ts";
import type { Host } from "./fleet.ts";

const RECORD = z.array(z.object({ mesh: z.string(), name: z.string(), role: z.string().optional() }));

/**
 * Tells an edit of the fleet file from a repetition, by the role with which each host was last deployed. The record is in the
 * admin's home, since a demoted host could change one of its own.
 */
export class FleetRecord {
  readonly #writing = new Serial();
  #hosts: z.output<typeof RECORD> = [];
  #kept: StoredMembership | undefined;

  private constructor(readonly file: string, readonly mesh: string) {}

  /** `mesh` is the id of the mesh. */
  static async open(home: string, mesh: string): Promise<FleetRecord> {
    const folder = MeshFolder.of(home);
    const record = new FleetRecord(join(folder.path, "deployed.json"), mesh);
    const text = await ignoreErrno(["ENOENT"], Deno.readTextFile(record.file));
    if (text !== undefined) record.#hosts = parseJson(RECORD, text, `${record.file} (remove it to go on)`);
    const kept = folder.exists ? new StoredMembership(folder) : undefined;
    // With --addr, this home may be in another mesh.
    if (kept?.membership.id === mesh) record.#kept = kept;
    return record;
  }

  /**
   * Whether the host's role in the fleet file is a later decision than the role that the mesh has for `node`. Without a record,
   * as on another admin, that is certain only if no command has ever changed the node's role.
   */
  isRoleNew({ name, role }: Host, node: string): boolean {
    const last = this.#hosts.find((one) => one.mesh === this.mesh && one.name === name);
    if (last !== undefined) return last.role !== role;
    const key = this.#member(node)?.key;
    return key !== undefined &&
      ![...this.#kept!.operations].some(({ body }) => body.kind === "role" && body.member === key);
  }

  /** Whether that node took itself out of the mesh. */
  hasLeft(node: string): boolean {
    const member = this.#member(node);
    return member !== undefined && member.removed?.by === member.key;
  }

  save({ name, role }: Host): Promise<void> {
    const { mesh } = this;
    const last = this.#hosts.find((one) => one.mesh === mesh && one.name === name);
    if (last !== undefined && last.role === role) return Promise.resolve();
    this.#hosts = [...this.#hosts.filter((one) => one !== last), { mesh, name, role }];
    return this.#writing.run(() => replaceFile(this.file, JSON.stringify(this.#hosts)));
  }

  #member(node: string) {
    return this.#kept?.membership.members.values().find(({ name }) => name === node);
  }
}
