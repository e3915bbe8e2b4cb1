/** A process that compacts a volume and prints a line for each step, until it is killed. */
import { realDisk } from "../disk/mod.ts";
import { RETENTION } from "../volume/mod.ts";
import { DatabaseGuard } from "../guard/mod.ts";
import { VolumeWriter } from "../worker/volume_writer.ts";

const [folder] = Deno.args;
const guard = new DatabaseGuard(realDisk(folder));
guard.open(Infinity);
const options = {
  owned: { uid: "me", gid: "us" },
  checkpointOperations: 1,
  journal: { records: 20, bytes: 1 << 20 },
};
const writer = new VolumeWriter(realDisk(folder), folder, options, guard);
writer.recover(writer.applied);
writer.garbage.collect(RETENTION);
const say = (text: string) => Deno.stdout.writeSync(new TextEncoder().encode(`${text}\n`));
say("begins");
while (writer.garbage.tidy(true)) {
  say("step");
  writer.checkpoint();
}
say("done");
