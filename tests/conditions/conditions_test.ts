/** The README's three uses, as an ordinary user, under each condition that people's machines have. */
import { shellWord } from "../../lib/text/shell_word.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../scenarios/lux9_command.ts";
import { mustPass, testMachine, whyNoMachine } from "./machine.ts";

const GIB = 1024 ** 3;
const restricted = (conditions: string) =>
  `${shellWord(Deno.execPath())} run -A --no-config "$CHECKOUT/tests/conditions/restrict.ts" ${conditions}`;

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
          await t.step(name, () => mustPass(machine, `${impose} ${asAnn()} sh three_uses.sh`));
        }
      }),
  );
}

function asAnn(): string {
  return 'setpriv --reuid=2001 --regid=2001 --clear-groups env HOME="$PWD/ann"';
}
