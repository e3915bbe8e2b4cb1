import assert from "node:assert/strict";
import { FORMAT_VARIABLE, runFormatSuites } from "./format_suites.ts";
import { JQ_VARIABLE, runJqSuite } from "./jq_suite.ts";
import { MARKDOWN_VARIABLE, runMarkdownSuites } from "./markdown_suite.ts";
import { report, unexplained } from "./suite.ts";

const SUITES = [
  { name: "jq passes jq's own tests", variable: JQ_VARIABLE, run: runJqSuite, examplesMin: 800 },
  {
    name: "md2html follows CommonMark and GFM",
    variable: MARKDOWN_VARIABLE,
    run: runMarkdownSuites,
    examplesMin: 1300,
  },
  {
    name: "the gallery reads public files of its formats",
    variable: FORMAT_VARIABLE,
    run: runFormatSuites,
    examplesMin: 1300,
  },
];

for (const { name, variable, run, examplesMin } of SUITES) {
  Deno.test(name, async () => {
    const folder = Deno.env.get(variable);
    if (folder === undefined) {
      console.log(`SKIP ${name}: ${variable} names no folder with the suite`);
      return;
    }
    const outcomes = await run(folder);
    assert.equal(report(unexplained(outcomes)), "");
    // A folder that has lost most of its examples would pass as well.
    assert.ok(outcomes.length >= examplesMin, `Only ${outcomes.length} examples`);
  });
}
