import { fileURLToPath } from "node:url";
import { interopTest } from "../../interop/interop_test_case.ts";
import { shellOn } from "../daemons.ts";
import { Network, networkMissing } from "../network.ts";

const PROGRAM = fileURLToPath(import.meta.resolve("./broken_path.ts"));

interopTest(
  "both ends of a direct stream notice a broken path within seconds, and not a reader that pauses",
  await networkMissing(),
  async () => {
    await using network = await Network.make(["alpha"]);
    await shellOn(network, "alpha", '"$0" run -A --cached-only "$1"', Deno.execPath(), PROGRAM);
  },
);
