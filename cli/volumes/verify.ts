import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { homeOf, USUAL_HOME } from "../base/home.ts";
import { volumeFolder } from "../../node/home/mod.ts";
import { print, printJson, visible, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { progress } from "../base/terminal/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { reasonOf } from "../../os/mod.ts";
import type { Verified } from "../../state/verify/mod.ts";
import { hasBound } from "./has_bound.ts";

interface Options {
  home?: string;
  json?: boolean;
}

export function defineVerify(command: Command): void {
  command
    .argument("<name>", "the volume's name")
    .option("--home <dir>", `the data directory of the node ${USUAL_HOME}`)
    .option("--json", "as JSON")
    .details(`
Reads the volume's files in a data directory on this machine, and changes no data. It works whether a node is running or not. It
checks every checksum, name and chunk. Exit code 1 if there is a problem. Damage is reported to the node, and
lux9 status --check fails from then on. After repairing the volume's own files, run this command again.

Examples:
  lux9 volume verify data`)
    .action(check);
}

async function check(name: string, { home, json }: Options): Promise<void> {
  // Loaded here, so that the other volume commands start faster.
  const { verify } = await import("../../state/worker/mod.ts");
  const found = verify(
    volumeFolder(homeOf(home), name),
    ({ files, bytes }) => progress.tell(`${counted(files, "file")}, ${bytesText(bytes)}`),
  );
  await remember(volumeFolder(homeOf(home), name), found);
  if (json) printJson(found);
  else {
    const { files, names, chunks, bytes, absent, olderFormat } = found;
    print(
      `${counted(files, "file")}, ${counted(names, "name")}, ${counted(chunks, "chunk")} with ${
        bytesText(bytes)
      }`,
    );
    if (found.absentOfCurrent !== undefined) {
      explainThin(found.absentOfCurrent, absent, found.problems.length > 0);
    } else if (absent > 0) {
      const isBounded = hasBound(volumeFolder(homeOf(home), name));
      const [are, them] = absent === 1 ? ["is", "it"] : ["are", "them"];
      print(
        `${counted(absent, "chunk")} ${are} not stored here: ${
          isBounded
            ? `the volume has a cache limit, and lux9 vault check, or this command on a whole replica, checks ${them}`
            : `run lux9 sync with a replica that has ${them}`
        }`,
      );
    }
    for (const problem of found.problems) warn(visible(problem));
    if (olderFormat !== undefined) {
      print(
        `An older version of lux9 wrote this volume, in format ${olderFormat}. The data for merging replicas can be checked after this ` +
          "version has opened it, as with lux9 up",
      );
    }
    print(
      found.problems.length === 0
        ? olderFormat === undefined ? "No problems found" : "No damage found in what was checked"
        : counted(found.problems.length, "problem"),
    );
  }
  if (found.problems.length > 0) throw new Exit("failed", "");
}

/** A thin folder remembers its own damaged files. */
async function remember(folder: string, { problems, thinProblems = [] }: Verified): Promise<void> {
  const { noteDamage } = await import("../../state/guard/mod.ts");
  try {
    noteDamage(folder, problems.filter((one) => !thinProblems.includes(one)));
  } catch (thrown) {
    warn(`lux9 status will not know this result: ${reasonOf(thrown)}`);
  }
}

function explainThin(ofCurrent: number, absent: number, hasProblems: boolean): void {
  if (ofCurrent > 0) {
    print(
      `The volume and its thin folder lack ${
        counted(ofCurrent, "chunk")
      } of current files: see lux9 folder ls`,
    );
  }
  if (absent > ofCurrent) {
    print(
      `This node does not keep ${
        counted(absent - ofCurrent, "chunk")
      } of earlier versions, which is normal with a thin folder. ` +
        "lux9 history marks those versions",
    );
  }
  if (hasProblems) {
    print(
      "Large files are read from the thin folder. If it is unplugged or was just changed, run lux9 folder scan FOLDER and verify again. " +
        "If the scan names a damaged file, lux9 folder revert FOLDER repairs it from a peer or a vault",
    );
  }
}
