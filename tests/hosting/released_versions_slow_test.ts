import assert from "node:assert/strict";
import { hashProgram } from "../../machine/measure/hash_program.ts";
import { npmMirror, withVariable } from "../../sdk/launch/testing/npm_mirror.ts";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { GUEST_RELEASE, releaseMissing, unpackRelease } from "../released/program.ts";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { keepVersion, versionOf } from "../../services/hosting/versions.ts";
import { dirname } from "node:path";
import { serving, writeFiles } from "./write_files.ts";

interopTest(
  "versions that 0.3.0 made keep their files, packages and hashes",
  await releaseMissing(GUEST_RELEASE),
  async () => {
    await using node = await hostingNode();
    const { home } = node;
    const released = dirname(await unpackRelease(GUEST_RELEASE, home));
    await using mirror = npmMirror();
    await mirror.publish("rates", "1.0.0", 'module.exports = "old"');
    await mirror.publish("shop", "1.0.0", 'module.exports = require("rates")', {
      dependencies: { rates: "1" },
    });
    writeFiles(home, { "main.ts": serving("npm:shop@1.0.0"), "plain.ts": "", "a/app.py": "" });
    const entries = {
      s: { module: "main.ts" },
      plain: { module: "plain.ts" },
      script: { exec: ["python3", "a/app.py"] },
    };
    const script = `import { keepVersion } from "${released}/services/hosting/versions.ts";
    Deno.env.set("NPM_CONFIG_REGISTRY", "${mirror.url}");
    for (const one of Object.entries(${
      JSON.stringify(entries)
    })) console.log(await keepVersion("${home}", ...one));`;
    const printed = await mustRun(Deno.execPath(), ["eval", "--config", `${released}/deno.json`, script]);
    const [version, ofPlain, ofScript] = printed.split("\n");

    // A swap by 0.3.0 copied the one file of a script in a granted folder, but ran the original.
    assert.equal(
      await versionOf(home, "script", { ...entries.script, version: ofScript, grants: { read: ["a"] } }),
      undefined,
    );
    assert.equal(await keepVersion(home, "script", entries.script), ofScript);
    assert.equal(await keepVersion(home, "plain", entries.plain), ofPlain);

    const cache = `${home}/servers/s/cache`;
    const code = [`${home}/servers/s/versions/${version}`, `${cache}/npm`];
    const measure = () => hashProgram({ kind: "server", name: "s", words: [], code, cache });
    const measured = await measure();
    // 0.3.0 used the installation's registry.
    using _registry = withVariable("NPM_CONFIG_REGISTRY", mirror.url);
    node.source("lux9.yaml", `servers:\n  s: {module: main.ts, version: "${version}"}\n`);
    await node.write("/configuration/ctl", "apply\n");
    assert.equal(await node.read("/srv/s/text"), "old");
    await mirror.publish("rates", "1.1.0", 'module.exports = "new"');
    node.source("main.ts", serving("npm:rates@1.1.0"));
    await node.order("swap", "s");
    assert.equal(await node.read("/srv/s/text"), "new");
    assert.equal((await node.order("rollback", "s")).version, version);
    assert.equal(await node.read("/srv/s/text"), "old");
    assert.deepEqual(await measure(), measured);
  },
);
