/** A year of daily restore points of 100,000 small files, in a folder vault and in a repository of restic. */
import { randomBytes } from "node:crypto";
import { call, mkdir, put, rewrite } from "../../../servers/volume/testing/fixture.ts";
import { World } from "../../../services/vaults/exchange/testing/vaults.ts";
import { median, table } from "../report.ts";
import { timed } from "./shell.ts";

const DAYS = 365;
const DAY_MS = 86_400_000;
const IN_FOLDER = 100;
/** A full backup takes restic seconds, and neither measured command reads other trees. So its other snapshots are of an empty folder. */
const RESTIC_BACKUPS = 5;

export async function comparePoints(root: string, scale: number, rounds: number): Promise<void> {
  await using world = new World();
  const env = { RESTIC_REPOSITORY: `${root}/restic`, RESTIC_PASSWORD: "bench", home: `${root}/home` };
  const copy = await world.copy(undefined, { retention: { daily: 2 * DAYS } });
  Deno.writeTextFileSync(`${root}/key`, world.paperKey);
  const newText = (path: string) => {
    const text = randomBytes(500).toString("hex");
    Deno.writeTextFileSync(`${root}/files/${path}`, text);
    return text;
  };
  const folders = Math.ceil(100_000 * scale / IN_FOLDER);
  for (let i = 0; i < folders; i++) {
    const folder = mkdir(copy.server, copy.root, `d${i}`);
    Deno.mkdirSync(`${root}/files/d${i}`, { recursive: true });
    for (let j = 0; j < IN_FOLDER; j++) put(copy.server, folder, `f${j}`, newText(`d${i}/f${j}`));
    if (i % 20 === 0) await copy.store.caughtUp();
  }
  await timed(root, "restic init; mkdir empty", env);
  const updatesSec: number[] = [];
  for (let day = 0; day < DAYS; day++) {
    world.nowMs = () => Date.now() - (DAYS - day) * DAY_MS;
    const name = `d${day % folders}`;
    const folder = await copy.server.walk(copy.root, name, call);
    for (let j = 0; j < 10; j++) {
      rewrite(copy.server, await copy.server.walk(folder, `f${j}`, call), newText(`${name}/f${j}`));
    }
    const beganMs = performance.now();
    await copy.update();
    updatesSec.push((performance.now() - beganMs) / 1000);
    await timed(root, `restic --no-cache backup ${day >= DAYS - RESTIC_BACKUPS ? "files" : "empty"}`, env);
  }
  await copy.close();
  console.log(
    `The first upload took ${updatesSec[0].toFixed(1)} s, and the median update ${
      median(updatesSec).toFixed(2)
    } s`,
  );

  const vault = `${world.root}/vault --key key`;
  const jobs = {
    "list the points": [
      `lux9 vault history ${vault} | wc -l | grep -x ${DAYS + 1}`,
      "restic --no-cache snapshots",
    ],
    "restore one file": [
      `lux9 vault restore ${vault} --at "100d ago" --path d0/f50 --to out; cmp out/d0/f50 files/d0/f50`,
      "restic --no-cache restore latest --include /files/d0/f50 --target out; cmp out/files/d0/f50 files/d0/f50",
    ],
  };
  const rows: string[][] = [];
  for (const [name, scripts] of Object.entries(jobs)) {
    const times = scripts.map((): number[] => []);
    for (let round = 0; round < rounds; round++) {
      for (const [i, script] of scripts.entries()) {
        times[i].push(await timed(root, `rm -rf out; ${script}`, env));
      }
    }
    const [own, restic] = times.map(median);
    rows.push([name, own.toFixed(2), restic.toFixed(2), (own / restic).toFixed(2)]);
  }
  console.log(table(["", "lux9, s", "restic, s", "ratio"], rows));
}
