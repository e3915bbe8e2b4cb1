/** An image that umoci made, from its layout, from skopeo's archive, and from Debian's docker-registry. */
import assert from "node:assert/strict";
import { findTool } from "../../cli/base/system_tools.ts";
import { sandboxMissing } from "../../faces/sandbox/testing/sandboxed.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { LAUNCHER } from "../../os/mod.ts";

const absent = ["umoci", "skopeo", "docker-registry", "busybox", "ip"].filter((name) => !findTool(name));
const missing = sandboxMissing ?? (absent.length > 0 ? `needs ${absent.join(", ")}` : undefined);

interopTest(
  "enter runs an image of umoci from a layout, an archive and a registry",
  missing,
  () =>
    inFolder(async (cwd) => {
      // The first start may need the network.
      await ok("version");
      const args = ["--map-root-user", "--net", "sh", `${import.meta.dirname}/testdata/images.sh`, LAUNCHER];
      const { stdout, stderr } = await new Deno.Command("unshare", { args, cwd, stdin: "null" }).output();
      const text = new TextDecoder();
      const expected = ["oci", "oci-archive", "docker"].map((way) =>
        `${way}: from-image second /workspace\n`
      );
      assert.equal(text.decode(stdout), expected.join(""), text.decode(stderr));
    }),
);
