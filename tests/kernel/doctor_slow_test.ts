import assert from "node:assert/strict";
import type { Check } from "../../cli/node/checks.ts";
import { REQUIREMENTS } from "../../cli/node/requirements.ts";
import { LAUNCHER, PROGRAM_ROOT } from "../../os/mod.ts";
import { rigMissing, sh } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { restricted } from "./restricted.ts";

/** These lines describe the installation and the node, not the machine. */
const NO_REQUIREMENTS = /^(program|deno|packages|home|node|translators in .*)$/;

/** The cells of the manual's table, without their markup. */
function manualRows(): string[][] {
  const page = Deno.readTextFileSync(`${PROGRAM_ROOT}/docs/reference/requirements.md`);
  const table = page.slice(page.indexOf("| check |")).split("\n\n")[0];
  const plain = table.replace(/\[(.*?)\]\(.*?\)/g, "$1").replaceAll("`", "");
  return plain.split("\n").slice(2).map((row) => row.split("|").slice(1, -1).map((cell) => cell.trim()));
}

Deno.test("the manual states each requirement in the words of lux9 doctor", () => {
  for (const { name, feature, needs, otherwise } of REQUIREMENTS) {
    assert.deepEqual(manualRows().find(([check]) => check === name), [name, feature, needs, otherwise]);
  }
});

Deno.test("lux9 doctor has the manual's checks, and finds what is missing whatever the kernel's version says", async () => {
  await using machine = await restricted("linux-4.18", "no-ipv6", "no-netlink");
  const checks: Check[] = JSON.parse(await machine.sh('TMPDIR="$PWD" lux9 doctor --json'));
  assert.deepEqual(
    checks.map(({ name }) => name).filter((name) => !NO_REQUIREMENTS.test(name)).sort(),
    manualRows().map(([check]) => check).filter((check) => check !== "").sort(),
  );
  for (const missing of ["confinement", "server network", "sandbox", "netlink", "IPv6"]) {
    assert.equal(checks.find(({ name }) => name === missing)?.state, "warn", missing);
  }
  assert.doesNotMatch(await machine.sh("ls"), /lux9-doctor/);
});

interopTest(
  "lux9 doctor does not take a file system without a size for a full one",
  Deno.uid() === 0 ? rigMissing("unshare") : "needs root",
  async () => {
    using stack = new DisposableStack();
    const folder = stack.adopt(Deno.makeTempDirSync(), Deno.removeSync);
    const script = 'mount -t ramfs none "$1" && "$2" doctor --home "$1/home"';
    assert.match(
      await sh(`unshare --mount sh -c '${script}' sh "$@"`, folder, LAUNCHER),
      /^ok +disk: .*reports no size/m,
    );
  },
);
