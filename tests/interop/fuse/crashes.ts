import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { writeSourceTar } from "../flows/source.ts";
import { Rig, sh } from "./rig.ts";
import { eventually } from "../../support/slowness.ts";

const SCRIPT = new URL("crashes.py", import.meta.url).pathname;
const FILES = 20;

/** Kills the node so often under tar, git and an editor. Throws where something acknowledged is lost; returns the counts. */
export async function workThroughCrashes(kind: "volume" | "host", kills: number): Promise<string> {
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  const { folder } = rig;
  await writeSourceTar(`${folder}/source.tar`, FILES);
  await sh('cd "$1"; mkdir source; tar -C source -xf source.tar', folder);
  const python = (mode: string, root: string) =>
    sh('exec python3 "$@"', SCRIPT, mode, `${root}/${kind}`, folder);
  const killing = async () => {
    for (let kill = 0; kill < kills; kill++) {
      await eventually(() => existsSync(`${folder}/alive`), "the programs go on");
      await sleep(100 + kill * 37 % 200);
      await rig.crash();
      await Deno.remove(`${folder}/alive`);
    }
  };
  await Promise.all([
    python("work", mount.directory),
    killing().finally(() => Deno.writeTextFile(`${folder}/stop`, "")),
  ]);
  await using fresh = await rig.mount();
  return await python("check", fresh.directory);
}
