import { interopTest } from "../interop/interop_test_case.ts";
import { MESH_RELEASE, releaseMissing } from "../released/program.ts";
import { networkMissing } from "./network.ts";
import { UPGRADES } from "./upgrade.ts";

// `deno task mesh-lab upgraded` runs all orders.
const [{ name, run }] = UPGRADES;
const missing = await releaseMissing(MESH_RELEASE) ?? await networkMissing();
interopTest(name, missing, () => run({ isLong: false, tell: (figure) => console.log(`  ${figure}`) }));
