/** The bundle and the first start, on machines that lack a network, disk space or the right to write. */
import { ROOT } from "../docs/page.ts";
import { which } from "../interop/command.ts";
import { sh } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { MOUNTS } from "../support/privileges.ts";
import { WASMTIME } from "../support/skip.ts";

const SCRIPT = new URL("bundle.sh", import.meta.url).pathname;
const lacking = ["npm", "unshare", "setpriv"].find((program) => !which(program));
const missing = lacking ? `needs ${lacking}` : [MOUNTS, WASMTIME].find((one) => !one.isThere())?.reason;

interopTest(
  "a bundle starts offline, and a first start says what it lacks",
  missing,
  () => inFolder(async (folder) => void await sh('unshare --mount --net sh "$@"', SCRIPT, folder, ROOT)),
);
