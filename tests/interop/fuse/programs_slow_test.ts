/** Real programs on Lux9's own mount, served by the daemon and by the node. */
import { amount } from "../../support/form.ts";
import { computedHere } from "../computed.ts";
import { SMALL } from "../flows/computed_data.ts";
import { flowsHere, SHORT } from "../flows/flows.ts";
import { interopTest, mustPass } from "../interop_test_case.ts";
import { computingMissing } from "../server.ts";
import { KINDS, Rig, rigMissing, sh } from "./rig.ts";

const FLOWS_MS_MAX = 300_000;
const CALLS = new URL("calls.py", import.meta.url).pathname;
const INOTIFY = new URL("inotify.py", import.meta.url).pathname;
const HOST_CHANGES = new URL("host_changes.py", import.meta.url).pathname;
const MADE_UP = new URL("made_up.py", import.meta.url).pathname;
const only = Deno.env.get("LUX9_TEST_FLOW");
const noRoot = Deno.uid() === 0 ? undefined : "needs root, to be several users";

// The long form has the other kinds of file servers, and all flows of computed files.
for (const way of ["fuse", "in-process"] as const) {
  const mount = (rig: Rig, ...flags: string[]) =>
    way === "fuse" ? rig.mount(...flags) : rig.mountInProcess(...flags);

  interopTest(`${way}: flows of real programs on a volume`, rigMissing() ?? noRoot, async (t) => {
    await using rig = await Rig.start();
    await using one = await mount(rig, "--allow-other");
    await using two = await rig.mount("--aname", "/volume");
    const folders = { folder: `${one.directory}/volume`, other: two.directory };
    await mustPass(
      t,
      await flowsHere({ way: "fuse", size: SHORT, ...folders, only, timeoutMs: FLOWS_MS_MAX }),
    );
  });

  interopTest(`${way}: computed files are never stale`, rigMissing() ?? computingMissing(), async (t) => {
    const request = {
      size: SMALL,
      only: only ?? "recipes mv_of_recipes input_changes",
      timeoutMs: FLOWS_MS_MAX,
    };
    await mustPass(t, await computedHere({ ...request, volumeAt: "/data" }, way));
  });

  interopTest(`${way}: SQLite, locks, mappings and caches`, rigMissing("python3"), async (t) => {
    await using rig = await Rig.start();
    await using one = await mount(rig);
    await using two = await rig.mount();
    for (const kind of KINDS) {
      const folders = [one, two].map(({ directory }) => `${directory}/${kind}`);
      await t.step(kind, async () => void await sh('exec python3 "$@"', CALLS, ...folders));
    }
    await t.step({
      name: "computed files and control files",
      ignore: computingMissing() !== undefined,
      fn: async () => void await sh('exec python3 "$@"', MADE_UP, one.directory),
    });
    await t.step("a working directory follows a move that is made directly in a host folder", async () => {
      const test = "Calls.test_the_working_directory_follows_moves_by_others";
      await sh('exec python3 "$@"', CALLS, `${one.directory}/host`, rig.hostFolder, test);
    });
  });

  interopTest(`${way}: changes by others raise inotify events`, rigMissing("python3"), async () => {
    await using rig = await Rig.start();
    await using one = await mount(rig);
    await using two = await rig.mount();
    for (const kind of KINDS) {
      await sh('exec python3 "$@"', INOTIFY, `${one.directory}/${kind}`, `${two.directory}/${kind}`);
    }
    // Also for programs that do not go through the node, in a folder that nobody has looked into.
    await Deno.mkdir(`${rig.hostFolder}/direct`);
    await sh('exec python3 "$@"', INOTIFY, `${one.directory}/host/direct`, `${rig.hostFolder}/direct`);
  });

  interopTest(
    `${way}: caches follow what programs do directly in a host folder`,
    rigMissing("python3"),
    async () => {
      await using rig = await Rig.start();
      await using one = await mount(rig);
      const folders = [`${rig.hostFolder}/d`, `${one.directory}/host/d`];
      await Deno.mkdir(folders[0]);
      await sh('exec python3 "$@"', HOST_CHANGES, ...folders, "1", `${amount(60, 400)}`);
    },
  );
}
