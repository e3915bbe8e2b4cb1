/** Archives through the mount, next to ratarmount. Each round has archives that are new to both. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { PROGRAM_ROOT } from "../../../os/mod.ts";
import { mustRun } from "../../interop/command.ts";
import { sh } from "../../interop/fuse/rig.ts";
import { guard } from "../../interop/guard.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { untilIdle } from "../idle.ts";
import { inTurn, publish, Samples } from "../report.ts";

const RATARMOUNT_VERSION = "1.3.0";
const VENV = `${PROGRAM_ROOT}/.lux9/ratarmount-${RATARMOUNT_VERSION}`;
const FORMATS = ["zip", "tar.gz"];
const FILES_IN_FOLDER = 100;

/** Shows an archive until the stack is disposed of, and returns the folder. */
type Show = (name: string, stack: AsyncDisposableStack) => Promise<string>;

const { values } = parseArgs({
  options: { files: { type: "string", default: "5000" }, rounds: { type: "string", default: "3" } },
});
const launcher = await bundledLauncher();
if (!existsSync(`${VENV}/bin/ratarmount`)) {
  await sh('python3 -m venv "$1"; "$1/bin/pip" install --quiet "ratarmount==$2"', VENV, RATARMOUNT_VERSION);
}

await inFolder(async (top) => {
  const archives = `${top}/archives`;
  const tree = `${top}/tree`;
  for (const folder of [archives, tree]) await Deno.mkdir(folder);
  await using node = await TestNode.start({
    yaml: `mounts: [{at: /host, host: ${archives}}]`,
    data: "volume",
    launcher,
  });
  await using _guard = guard('fusermount3 -u -z "$1"', tree);
  await using mount = new AsyncDisposableStack();
  await mustRun(launcher, ["--home", node.home, "mount", tree]);
  mount.defer(async () => void await mustRun(launcher, ["--home", node.home, "umount", tree]));
  const subjects: Record<string, Show> = {
    Lux9: (name) => Promise.resolve(`${tree}/x/${name.endsWith("zip") ? "zip" : "tar"}/host/${name}`),
    ratarmount: (name, stack) => ratarmount(`${archives}/${name}`, stack),
  };
  const samples = new Samples(Object.keys(subjects));
  // Round 0 is small, and not counted. It compiles Lux9's modules.
  for (let round = 0; round <= Number(values.rounds); round++) {
    const files = round === 0 ? FILES_IN_FOLDER : Number(values.files);
    await writeArchives(archives, files, round);
    for (const format of FORMATS) {
      for (const [subject, show] of inTurn(Object.entries(subjects), round)) {
        await untilIdle(node.pid);
        const times = await measure(show, `${round}.${format}`, files, round);
        if (round === 0) continue;
        for (const [step, ms] of Object.entries(times)) samples.add(`${format}: ${step}`, subject, ms);
      }
    }
  }
  await publish("bench archives", samples.table("ms"));
});

/** Milliseconds for each step. The first listing includes the mounting, in which ratarmount reads the archive. */
async function measure(
  show: Show,
  name: string,
  files: number,
  round: number,
): Promise<Record<string, number>> {
  await using stack = new AsyncDisposableStack();
  const beganMs = performance.now();
  const folder = await show(name, stack);
  assert.equal(Number(await sh('find "$1" -type f | wc -l', folder)), files, folder);
  const listing = performance.now() - beganMs;
  function readMs(index: number): number {
    const fromMs = performance.now();
    const text = Deno.readTextFileSync(join(folder, pathOf(index)));
    const ms = performance.now() - fromMs;
    assert.equal(text, textOf(index, round), join(folder, pathOf(index)));
    return ms;
  }
  // The golden ratio spreads the rounds' members over the archive.
  const member = readMs(Math.floor((round * 0.618) % 1 * files));
  let all = 0;
  for (let index = 0; index < files; index++) all += readMs(index);
  return { "first listing": listing, "one member": member, "all members": all };
}

async function ratarmount(archive: string, stack: AsyncDisposableStack): Promise<string> {
  const folder = `${archive}.mounted`;
  await Deno.mkdir(folder);
  stack.use(guard('fusermount3 -u -z "$1"', folder));
  await sh('"$1/bin/ratarmount" "$2" "$3" >/dev/null 2>&1', VENV, archive, folder);
  stack.defer(async () => void await sh('fusermount3 -u "$1"', folder));
  return folder;
}

async function writeArchives(folder: string, files: number, round: number): Promise<void> {
  const source = await Deno.makeTempDir({ dir: folder });
  const paths = Array.from({ length: files }, (_, index) => pathOf(index));
  for (const [index, path] of paths.entries()) {
    if (index % FILES_IN_FOLDER === 0) Deno.mkdirSync(join(source, path, ".."));
    Deno.writeTextFileSync(join(source, path), textOf(index, round));
  }
  Deno.writeTextFileSync(`${source}.list`, paths.join("\n") + "\n");
  await sh(
    'cd "$1"; zip -q -@ "$2.zip" <"$1.list"; tar -czf "$2.tar.gz" -T "$1.list"; rm -r "$1"',
    source,
    `${folder}/${round}`,
  );
}

function pathOf(index: number): string {
  return `folder${Math.floor(index / FILES_IN_FOLDER)}/file${index}.txt`;
}

/** Up to 6 kB of words, which gzip shrinks to about a third, as it does source code. */
function textOf(index: number, round: number): string {
  let state = index * 7919 + round * 104_729 + 1;
  const next = () => state = state * 48_271 % 2_147_483_647;
  return Array.from({ length: next() % 800 }, () => ((next() % 30) * (next() % 30) * 1_000_003).toString(36))
    .join(" ");
}
