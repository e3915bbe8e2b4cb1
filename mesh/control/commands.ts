import { NineError, type RequestContext } from "../../9p/mod.ts";
import type { RunningMesh } from "../runtime/mod.ts";
import type { MeshVolumes } from "../replication/shares/mod.ts";
import type { ControlLine } from "./control_line.ts";
import { cancel, changeRole, invite, rename, revoke, signerOf } from "./member_commands.ts";

const CONTENTS = ["whole", "on-demand"] as const;

/** Runs a line of `/mesh/ctl` about members or shared volumes. The node runs the other lines itself. */
export async function runCommand(
  line: ControlLine,
  mesh: RunningMesh,
  volumes: MeshVolumes,
  by: RequestContext,
): Promise<void> {
  const name = line.at(0);
  switch (line.verb) {
    case "invite":
      // A replacement takes the place of a node that has the files already.
      if (!line.has("replaces")) {
        const only = line.option("only");
        await volumes.checkInvitation(line.option("role") ?? "member", only && volumes.find(only).id);
      }
      return invite(line, mesh, volumes);
    case "revoke":
      return revoke(name, mesh, volumes, signerOf(line));
    case "role":
      return changeRole(line, mesh);
    case "rename":
      return rename(name, line.at(1), mesh);
    case "addresses":
      return mesh.introduce(name, line.list("at") ?? []);
    case "deployed":
      return mesh.noteDeployed([mesh.kept.named(name).key]);
    case "cancel":
      return cancel(name, mesh);
    case "pause":
    case "resume": {
      const paused = line.verb === "pause";
      return await (line.maybeAt(0) === undefined
        ? mesh.pause(paused)
        : volumes.setMode(volumes.find(name).name, { paused }));
    }
    case "receive-only":
      if (line.at(1) !== "on" && line.at(1) !== "off") {
        throw new NineError("EINVAL", `${JSON.stringify(line.at(1))} is no setting: write on or off`);
      }
      return await volumes.setMode(name, { receiveOnly: line.at(1) === "on" });
    case "share":
      if (line.has("owner")) {
        if (["with", "read-only", "require"].some((term) => line.setting(term) !== undefined)) {
          throw new NineError(
            "EINVAL",
            "owner= keeps the terms of the share: change those with another line",
          );
        }
        return volumes.handOver(name, line.option("owner")!);
      }
      return await volumes.share(name, {
        with: line.setting("with") === false ? null : line.list("with"),
        readOnly: line.setting("read-only"),
        require: line.setting("require") === false ? null : line.level,
      });
    case "unshare":
      return volumes.unshare(volumes.find(name).name);
    case "subscribe": {
      const contents = line.has("contents") ? line.oneOf("contents", CONTENTS) : undefined;
      const [as, at, merge] = ["as", "at", "merge"].map((option) => line.option(option));
      const receiveOnly = line.has("receive-only") || undefined;
      const namesFirst = line.has("names-first");
      const isThin = line.has("thin");
      return await volumes.subscribe({
        volume: name,
        as,
        at,
        contents,
        merge,
        receiveOnly,
        namesFirst,
        isThin,
      }, by);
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
      return await volumes.unsubscribe(volumes.find(name).name, {
        drop: line.has("drop"),
        ifKept: line.has("if-kept"),
      }, by);
  }
}
