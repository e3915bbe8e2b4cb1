import { type Call, NineError } from "../../9p/mod.ts";
import { recoverySigner, type Role, type Signer } from "../member/mod.ts";
import type { RunningMesh } from "../membership/mod.ts";
import type { MeshVolumes } from "../volumes/mod.ts";
import type { ControlLine } from "./control_line.ts";
import type { ShownRole } from "./status.ts";

const ROLES: readonly ShownRole[] = ["member", "admin", "reader", "relay", "vault"];
const CONTENTS = ["whole", "on-demand"] as const;

/** Runs a line of `/mesh/ctl` about members or shared volumes. The node runs the other lines itself. */
export async function runCommand(
  line: ControlLine,
  mesh: RunningMesh,
  volumes: MeshVolumes,
  by: Call,
): Promise<void> {
  const name = line.at(0);
  switch (line.verb) {
    case "invite":
      return invite(line, mesh, volumes);
    case "revoke":
      return revoke(name, mesh, volumes, signerOf(line));
    case "role": {
      const role = line.at(1) as ShownRole;
      if (!ROLES.includes(role)) {
        throw new NineError("EINVAL", `${JSON.stringify(role)} is no role: write ${ROLES.join(", ")}`);
      }
      const member = mesh.kept.named(name).key;
      return mesh.kept.write({ kind: "role", member, ...roleFields(role) }, signerOf(line));
    }
    case "pause":
    case "resume": {
      const paused = line.verb === "pause";
      return await (line.maybeAt(0) === undefined ? mesh.pause(paused) : volumes.setMode(name, { paused }));
    }
    case "receive-only":
      if (line.at(1) !== "on" && line.at(1) !== "off") {
        throw new NineError("EINVAL", `${JSON.stringify(line.at(1))} is no setting: write on or off`);
      }
      return await volumes.setMode(name, { receiveOnly: line.at(1) === "on" });
    case "share":
      return await volumes.share(name, line.list("with"), line.has("read-only"), line.level);
    case "unshare":
      return volumes.unshare(name);
    case "subscribe": {
      const contents = line.has("contents") ? line.oneOf("contents", CONTENTS) : undefined;
      const [as, at, merge] = ["as", "at", "merge"].map((option) => line.option(option));
      const receiveOnly = line.has("receive-only") || undefined;
      return await volumes.subscribe({ volume: name, as, at, contents, merge, receiveOnly }, by);
    }
    case "contents": {
      const contents = CONTENTS.find((one) => one === line.at(1));
      if (contents === undefined) {
        throw new NineError(
          "EINVAL",
          `${JSON.stringify(line.at(1))} is no setting: write whole or on-demand`,
        );
      }
      return await volumes.choose(name, contents, { ifKept: line.has("if-kept") });
    }
    case "unsubscribe":
      return await volumes.unsubscribe(name, { drop: line.has("drop"), ifKept: line.has("if-kept") }, by);
  }
}

/** The recovery key, if the line has one. Without it this node signs. */
export function signerOf(line: ControlLine): Signer | undefined {
  const recovery = line.option("recovery");
  return recovery === undefined ? undefined : recoverySigner(recovery);
}

function roleFields(role: ShownRole): { role: Role; isVault?: true } {
  return role === "vault" ? { role: "relay", isVault: true } : { role };
}

/** A member that is to be replaced is removed at once: its machine is lost, or its key cannot be trusted. */
function invite(line: ControlLine, mesh: RunningMesh, volumes: MeshVolumes): void {
  const replaces = line.option("replaces");
  if (replaces === mesh.kept.self!.name) {
    throw new NineError(
      "EINVAL",
      `${replaces} is this node: replace it on another admin. lux9 mesh role NODE admin makes one`,
    );
  }
  // Read first, so that a line with a wrong option removes nobody.
  const terms = {
    ...roleFields(line.oneOf("role", ROLES)),
    expires: line.number("expires"),
    uses: line.number("uses"),
  };
  if (replaces !== undefined && mesh.kept.members.some(({ name }) => name === replaces)) {
    revoke(replaces, mesh, volumes);
  }
  mesh.kept.write({ kind: "invite", key: line.at(0), ...terms, ...replaces !== undefined && { replaces } });
}

function revoke(name: string, mesh: RunningMesh, volumes: MeshVolumes, signer?: Signer): void {
  const { key } = mesh.kept.named(name);
  if (key === mesh.kept.key) {
    throw new NineError("EINVAL", `${name} is this node: lux9 mesh leave takes it out of the mesh`);
  }
  mesh.kept.write({ kind: "remove", member: key, counts: volumes.countsOf(key) }, signer);
}
