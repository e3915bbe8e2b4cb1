/**
 * Much used packages for files and text, as translators and in their usual runtimes. The lists were chosen before any
 * package was tried, except for the last npm packages, which once failed. Do not replace one that fails.
 */
import assert from "node:assert/strict";
import { currentModule } from "../../cli/translators/modules/current_module.ts";
import { localEngine } from "../../cli/translators/modules/engine.ts";
import { isNotice } from "../../lib/text/notice.ts";
import { bundlerCache } from "../../translators/sdk/script/bundler_cache.ts";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { whyNot } from "../translators/computing_node.ts";
import { preparePython, pythonMissing } from "../translators/python_home.ts";
import { NPM_JOBS, SAMPLES } from "./npm_jobs.ts";
import { translate, type Translated } from "./translate.ts";

const HERE = import.meta.dirname!;
const REQUIREMENTS = `${HERE}/requirements.txt`;
const PYTHON_PACKAGES = Deno.readTextFileSync(REQUIREMENTS).match(/^[\w.-]+/gm)!;
const ENV = { TZ: "UTC", LC_ALL: "C.UTF-8" };

function compare(name: string, { output, notes, error }: Translated, expected: string): void {
  assert.equal(error ?? output, expected);
  // Only liquidjs fails --strict: it does without Intl, which could change a date.
  assert.match(
    notes.filter((note) => !isNotice(note)).join("\n"),
    name.startsWith("liquidjs") ? /no Intl/ : /^$/,
  );
}

interopTest(
  "thirty Python packages give python3's results",
  await pythonMissing(),
  (t) =>
    inFolder(async (home) => {
      const env = { ...ENV, PYTHONPATH: `${home}/packages` };
      const flags = ["--quiet", "--no-compile", "--only-binary=:all:", `--target=${env.PYTHONPATH}`];
      await mustRun("python3", ["-m", "pip", "install", ...flags, "-r", REQUIREMENTS], {
        timeoutMs: 600_000,
      });
      await preparePython(home);
      await using engine = localEngine(home);
      const module = await currentModule(`${HERE}/jobs.py`, engine);
      for (const name of PYTHON_PACKAGES) {
        await t.step(name, async () => {
          const expected = await mustRun("python3", ["-S", `${HERE}/jobs.py`, name], { env });
          compare(name, await translate(engine, module, name), expected);
        });
      }
    }),
);

interopTest("npm packages give Deno's results", whyNot(), (t) =>
  inFolder(async (home) => {
    await using engine = localEngine(home);
    await using work = new AsyncDisposableStack();
    const env = { ...ENV, DENO_DIR: await bundlerCache(Deno.env, work) };
    const inDeno = ["eval", "--no-config", 'console.log(await (await import("./job.js")).default())'];
    for (const [name, [clause, body]] of Object.entries(NPM_JOBS)) {
      await t.step(name, async () => {
        await Deno.writeTextFile(
          `${home}/job.js`,
          `import ${clause} from "npm:${name}";${SAMPLES}async function job() { ${body} }
          export default async () => JSON.stringify(await job());`,
        );
        const result = await translate(engine, await currentModule(`${home}/job.js`), "");
        compare(name, result, (await mustRun(Deno.execPath(), inDeno, { cwd: home, env })).trimEnd());
      });
    }
  }));
