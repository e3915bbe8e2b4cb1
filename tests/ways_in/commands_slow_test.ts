import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { WASMTIME } from "../support/skip.ts";
import { startScene } from "./scene.ts";
import { commandsWay } from "./ways.ts";

const missing = !WASMTIME.isThere() ? WASMTIME.reason : which("python3") ? undefined : "needs python3";

interopTest("ways in: the commands", missing, async (t) => {
  await using scene = await startScene();
  await scene.tryPromises(t, commandsWay(scene.rig.node.home));
});
