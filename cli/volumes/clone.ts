import { Option } from "commander";
import { existsSync } from "node:fs";
import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../os/mod.ts";
import { homeOf, USUAL_HOME } from "../base/home.ts";
import { keyFileOf, prepareHome, volumeFolder } from "../../node/home/mod.ts";
import { print, printJson, shellWord, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import type { ContentsChoice } from "../../state/worker/mod.ts";
import { withEnds } from "./sync/with_ends.ts";
import { carry } from "./sync/carry.ts";
import { isSameHome, otherSide, ownSide, type Side } from "./sync/side.ts";
import { serveOnNode } from "./sync/serve.ts";
import { lackingText } from "./sync/words.ts";
import { checkVolumeArgument } from "./sync/written_name.ts";
import { progress } from "../base/terminal/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { interruptible } from "../base/interrupt.ts";
import { Pace } from "../../services/jobs/pace.ts";
import { diskAt } from "../../services/space/disk_space.ts";
import { needOn } from "../../services/space/shortage.ts";
import { checkNeeds } from "../../services/jobs/report_shortage.ts";
import { allocatedAt } from "../../services/space/local_files.ts";
import { cloningFolder } from "../../state/volume/copies/cloning_folder.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options {
  home?: string;
  as?: string;
  contents?: ContentsChoice;
  json?: boolean;
}

export function defineClone(command: Command): void {
  command
    .argument("<other>", "a data directory, or a node: its socket, tcp!HOST!PORT, unix!/PATH")
    .argument("<name>", "the name of the volume there")
    .option("--as <name>", "the name of the new replica")
    .option(
      "--home <dir>",
      `the data directory to store it in ${USUAL_HOME}`,
    )
    .addOption(
      new Option(
        "--contents <when>",
        "whole: copy all contents now; on-demand: fetch a file when it is read, while lux9 sync --watch runs",
      ).choices(["whole", "on-demand"]).default("whole"),
    )
    .option("--json", "as JSON")
    .details(`
The new replica has all files, history and snapshots of the other one, and signs its changes with the key of its data directory.
Use lux9 sync to exchange later changes. If the command is stopped, there is no new volume yet: run it again to
continue, or run lux9 volume rm to delete the part that was received.

Examples:
  lux9 volume clone tcp!server!5640 notes
  lux9 volume clone tcp!server!5640 photos --contents on-demand
  lux9 volume clone ~/.local/share/lux9 data --home /media/stick/lux9`)
    .action(clone);
}

async function clone(
  other: string,
  name: string,
  { as = name, home: option, contents = "whole", json }: Options,
): Promise<void> {
  for (const each of [name, as]) checkVolumeArgument(each);
  const home = homeOf(option);
  const folder = volumeFolder(home, as);
  if (existsSync(folder)) {
    throw new Exit("failed", `${home} already has a volume ${as}: choose another name with --as`);
  }
  const { receiveClone } = await import("../../state/worker/mod.ts");
  const on = option === undefined ? "" : ` --home ${shellWord(option)}`;
  let isMade = false;
  await interruptible(() => isMade ? MADE : `Stopped: ${restText(as, on)}`, async (signal) => {
    await using theirs = await otherSide(other, signal);
    const end = await theirs.end(name);
    prepareHome(home);
    Deno.mkdirSync(`${home}/volumes`, { recursive: true, mode: 0o700 });
    const isResumed = existsSync(cloningFolder(folder));
    let isChecked = false;
    const pace = new Pace();
    const { files, bytes, damaged, lacking } = await receiveClone(folder, end, {
      contents,
      keyFile: keyFileOf(home),
      signal,
      onProgress: ({ rows, bytes, bytesAll, isChecking }) => {
        // The first message tells the size, and no contents are requested before this returns.
        if (!isChecked && bytesAll > 0) {
          isChecked = true;
          checkFits(folder, bytesAll);
        }
        progress.tell(
          isChecking ? "checking the received replica" : `${rows} rows, ${pace.text(bytes, bytesAll)}`,
        );
      },
    }).catch((thrown) => {
      if (thrown instanceof Exit && !signal.aborted && !isResumed) {
        Deno.removeSync(cloningFolder(folder), { recursive: true });
      }
      if (errnoOf(thrown) !== Errno.ENOSPC) throw thrown;
      throw new NineError("ENOSPC", `${reasonOf(thrown)}: ${restText(as, on, "after you free disk space ")}`);
    });
    isMade = true;
    await end.close();
    const isOne = isSameHome({ home }, other);
    // Taking a home that this command already holds would deadlock.
    const isHeld = isOne && theirs.isHeld;
    const places = isHeld ? [] : await serveOnNode(home, as);
    if (contents === "on-demand") {
      await using own = isHeld ? undefined : await ownSide({ home }, signal);
      await bringTexts({ as, name, mine: own ?? theirs, theirs }, signal);
    }
    if (json) printJson({ name: as, files, bytes, contents, damaged, lacking });
    else {
      const where = places.length > 0 ? `at ${places.map(visible).join(" ")}` : `in ${visible(home)}`;
      const what = contents === "on-demand" ? "contents on demand," : bytesText(bytes);
      print(`${visible(as)}: ${counted(files, "file")}, ${what} ${where}`);
      if (!isOne) print(`lux9 sync ${shellWord(other)}${on} --volume ${as} exchanges later changes`);
    }
    if (lacking !== undefined && lacking.count > 0) throw new Exit("failed", lackingText(lacking, damaged));
  });
}

function checkFits(folder: string, bytesAll: number): void {
  const bytes = bytesAll - allocatedAt(cloningFolder(folder));
  checkNeeds(
    TERMINAL,
    [needOn(diskAt(folder), bytes, bytes)],
    `To fetch files only when they are read: ${TERMINAL.commandWith("--contents", "on-demand")}`,
  );
}

const MADE = "Stopped: the new replica is ready, and lux9 sync fetches what it lacks";

/** `on`: the option that names its home, as another one may have a volume of that name. */
function restText(name: string, on: string, when = ""): string {
  return `the replica is not complete. Run the command again ${when}to continue, or delete the received part with lux9 volume rm ${name}${on} --yes`;
}

/** The first exchange fetches the contents that merges need on every copy. If it is stopped, the next one continues. */
async function bringTexts(
  { as, name, mine, theirs }: { as: string; name: string; mine: Side; theirs: Side },
  signal: AbortSignal,
): Promise<void> {
  await withEnds(
    mine.end(as),
    theirs.end(name),
    (own, other) => carry(own, other, [{ do: "sync" }, { do: "sync" }], signal),
  );
}
