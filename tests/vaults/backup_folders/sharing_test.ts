import assert from "node:assert/strict";
import { interopTest } from "../../interop/interop_test_case.ts";
import { Lab } from "../../mesh/lab.ts";
import { networkMissing } from "../../mesh/network.ts";
import { IS_SHORT } from "../../support/form.ts";
import { until } from "../../support/slowness.ts";
import { shellIn, textsIn } from "./files.ts";

interopTest("a backup folder in a mesh", await networkMissing(), async (t) => {
  await using lab = await Lab.start(["alpha", "beta"]);
  const [alpha, beta] = lab.nodes;
  const top = lab.network.folder;
  const sh = shellIn(top);
  const add = ["vault", "add", `${top}/ada`, `${top}/usb`];
  sh(`mkdir -p ada/notes/sub; echo 1 >ada/text; echo '*.pdf' >.lux9ignore
    echo 'Signature: 8a477f597d28d172789f06886806bc55' >CACHEDIR.TAG`);
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
  await alpha.run(...add, "--exclude-caches");
  await alpha.run("share", `${top}/ada/notes`, "--sync");
  await lab.allMeet();
  await beta.run("subscribe", "notes");

  await t.step("a refused share leaves no volume", async () => {
    assert.match((await alpha.try("share", `${top}/ada/notes/sub`, "--sync")).err, /overlaps/);
    assert.doesNotMatch(await alpha.run("volume", "ls"), /vol\/sub/);
  });

  if (IS_SHORT) return;

  await t.step("another node's rule or cache tag in an inner folder does not stop the backup", async () => {
    for (const name of [".lux9ignore", "CACHEDIR.TAG"]) {
      await beta.run("put", `${top}/${name}`, `/vol/notes/${name}`);
    }
    await until(
      "alpha is asked",
      async () => /rules in \S+ and 1 more/.test(await alpha.run("folder", "ls")),
    );
    sh("echo signed >ada/notes/contract.pdf");
    await alpha.run("vault", "sync");
    assert.equal(await alpha.run("cat", "/vol/ada/notes/contract.pdf"), "signed\n");
  });

  await t.step("nor does that node remove the files here by clearing them from the volume", async () => {
    const isThere = async () => (await beta.try("cat", "/vol/notes/contract.pdf")).code === 0;
    await until("the file arrives", isThere);
    await beta.run("rm", "/vol/notes/contract.pdf");
    await alpha.try("folder", "scan", `${top}/ada/notes`);
    assert.equal(Deno.readTextFileSync(`${top}/ada/notes/contract.pdf`), "signed\n");
    await until("the file is sent again", isThere);
    sh("rm ada/notes/contract.pdf");
    await alpha.run("restore", `${top}/ada/notes/contract.pdf`);
  });

  await t.step("sharing its volume is consent, and an exclusion then deletes nothing elsewhere", async () => {
    await alpha.run("share", "ada");
    await alpha.run(...add, "--exclude", "text");
    await beta.run("subscribe", "ada");
    await beta.run("vault", "add", "ada", `${top}/usb`);
    await beta.run("cp", "/vol/ada/text", "/vol/ada/copy");
    await alpha.run("folder", "scan", `${top}/ada`);
    assert.equal(textsIn(`${top}/ada`).copy, "1");
  });
});
