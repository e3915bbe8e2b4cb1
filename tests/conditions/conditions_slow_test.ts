/** The README's three uses, as an ordinary user, under each condition that people's machines have. */
import assert from "node:assert/strict";
import { freshProgram, toolMissing, TOOLS } from "../install/fresh_program.ts";
import { quoteForSh } from "../../lib/text/shell_word.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { mustPass, testMachine, whyNoMachine } from "./machine.ts";

const AS_ANN = 'setpriv --reuid=2001 --regid=2001 --clear-groups env HOME="$PWD/ann"';
const GIB = 1024 ** 3;
const restricted = (conditions: string) =>
  `${quoteForSh(Deno.execPath())} run -A --no-config "$CHECKOUT/tests/conditions/restrict.ts" ${conditions}`;

/** Each condition has a command that imposes it on the command that follows. */
const CHEAP = {
  "the 39-bit address space of a Raspberry Pi": `prlimit --as=${512 * GIB}`,
  "the system calls of Linux 4.18": restricted("linux-4.18"),
  "no Landlock": restricted("no-landlock"),
  "no user namespaces": restricted("no-user-namespaces"),
  "no IPv6": restricted("no-ipv6"),
};
const MORE = {
  "the system calls of Linux 5.4": restricted("linux-5.4"),
  "the system calls of Linux 5.10": restricted("linux-5.10"),
  "one core, 128 GiB of addresses and 1,024 descriptors": `taskset 1 prlimit --as=${128 * GIB} --nofile=1024`,
  "all cheap conditions at once": Object.values(CHEAP).join(" "),
};

for (const [group, rows] of Object.entries({ cheap: CHEAP, further: MORE })) {
  interopTest(
    `the three uses work under the ${group} conditions`,
    whyNoMachine("prlimit", "taskset"),
    (t) =>
      inFolder(async (folder) => {
        await using machine = testMachine(folder);
        for (const [name, impose] of Object.entries(rows)) {
          await t.step(
            name,
            async () => void await mustPass(machine, `${impose} ${AS_ANN} sh three_uses.sh`),
          );
        }
      }),
  );
}

/** These rows begin with a real first start, which downloads from the registries. */
for (const name of ["npm 6.14", "pip 9 on Python 3.6", "Deno"] as const) {
  interopTest(
    `the three uses work with only ${name}`,
    whyNoMachine() ?? toolMissing(TOOLS[name]),
    () =>
      inFolder(async (folder) => {
        const program = await freshProgram(`${folder}/fresh`, TOOLS[name]);
        if (name === "Deno") {
          // The link leads into the checkout, which ann may be unable to enter.
          await Deno.remove(`${program.env.PATH}/deno`);
          await Deno.copyFile(Deno.execPath(), `${program.env.PATH}/deno`);
        }
        const { code, stderr } = await program.run(["version"]);
        assert.equal(code, 0, stderr);
        await using machine = testMachine(folder);
        const path = quoteForSh(`${program.root}:${program.env.PATH}`);
        await mustPass(machine, `chown -Rh 2001:2001 fresh; ${AS_ANN} PATH=${path} sh three_uses.sh`);
      }),
  );
}
