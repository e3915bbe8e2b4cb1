import { ROOT } from "../docs/page.ts";
import { which } from "../interop/command.ts";
import { sh } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { MOUNTS } from "../support/privileges.ts";
import { WASMTIME } from "../support/skip.ts";

const SCRIPT = new URL("deb.sh", import.meta.url).pathname;
const lacking = ["dpkg", "systemd-analyze", "unshare", "setpriv"].find((program) => !which(program));
const missing = lacking ? `needs ${lacking}` : [MOUNTS, WASMTIME].find((one) => !one.isThere())?.reason;

interopTest(
  "the Debian package installs, installs again, and leaves the home when it is purged",
  missing,
  () => inFolder(async (folder) => void await sh('unshare --net sh "$@"', SCRIPT, folder, ROOT)),
);
