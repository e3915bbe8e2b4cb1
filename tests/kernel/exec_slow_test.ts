import assert from "node:assert/strict";
import { sandboxTest } from "../../faces/sandbox/testing/sandboxed.ts";
import { Launch, Steps } from "../../lib/supervisor/confine/for_sandbox.ts";
import { restricted } from "./restricted.ts";

sandboxTest(
  "on Linux 5.8, a sandbox inherits no descriptor and cannot change the machine's devices",
  async () => {
    await using machine = await restricted("linux-5.8");
    const output = await machine.sh(`lux9 up --detach >/dev/null; echo text | lux9 put - /data/file
    lux9 exec --bind /data:/data -- sh -c 'echo $(cat file; ls /proc/self/fd); chmod 666 /dev/null' 12<. 77<.`);
    assert.match(output, /^text 0 1 2 3\nchmod: .*(Read-only|not permitted)/);
  },
);

for (
  const [condition, cause] of [
    ["linux-4.18", /needs Linux 5\.3/],
    ["no-user-namespaces", /user namespaces/],
  ] as const
) {
  sandboxTest(`${condition}: exec names what it needs`, async () => {
    await using machine = await restricted(condition);
    assert.match(await machine.sh("lux9 up --detach >/dev/null; lux9 exec -- true"), cause);
  });
}

Deno.test("a launcher that has failed before its second list still reports the cause", async () => {
  using launch = await Launch.start(new Map());
  const steps = new Steps();
  steps.add("Enter nothing", "chdir", "");
  launch.send(steps);
  await launch.exited;
  launch.send(steps);
  await assert.rejects(launch.next(steps), /Enter nothing: ENOENT/);
});
