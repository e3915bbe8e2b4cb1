/** The project in docs/examples/sales, on two nodes. awk checks its totals. */
import assert from "node:assert/strict";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { mountFuse, ninepfuseMissing } from "../interop/ninepfuse.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { until } from "../support/slowness.ts";
import { preparePython, pythonMissing } from "../translators/python_home.ts";
import { ROOT } from "./page.ts";

const PROJECT = `${ROOT}/docs/examples/sales`;
const TOTALS = "/data/sales/totals.csv";
const WAIT_MS = 180_000;

async function totalsByAwk(project: string): Promise<string> {
  const script = 'export LC_ALL=C; echo filename,month,product,cents; awk -f "$0" "$1"/raw/*.csv | sort';
  return await mustRun("sh", ["-c", script, `${ROOT}/tests/docs/testdata/sales_totals.awk`, project]);
}

interopTest(
  "the sales example gives the totals that awk does",
  await pythonMissing() ?? await networkMissing(),
  async (t) => {
    await using lab = await Lab.meshed(["alpha", "beta"]);
    const [alpha, beta] = lab.nodes;
    await preparePython(alpha.home, beta.home);
    await beta.run("translator", "trust", "alpha");
    assert.match(
      await alpha.run("translator", "install", `${PROJECT}/clean.py`, "--mesh"),
      /beta: installed/,
    );
    await alpha.run("put", "-r", PROJECT, "/data/sales");
    let expected = await totalsByAwk(PROJECT);

    await t.step("by the commands", async () => {
      assert.equal(await alpha.run("cat", TOTALS), expected);
      assert.match(await alpha.run("cat", "/data/sales/clean/berlin.csv"), /^15.01.2025,Tea,01067,125000$/m);
    });

    await t.step(
      "sql reads a further input as a table, and a second stage gets the same amounts",
      async () => {
        await using tree = await alpha.tree();
        await tree.writeFile("/data/de.csv", "written;kg\ntee;1,250\nkaffee;2,5\n");
        await tree.writeFile("/data/en.csv", 'written,kg\ntea,"1,000.5"\n');
        const pipe = [
          "select * from input join products using (written)",
          "select sum(kg) kg from input where product = 'Tea'",
        ]
          .map((query) => ({ name: "sql", with: { query } }));
        await tree.writeFile(
          "/data/tea.fn",
          JSON.stringify({ from: ["de.csv", "en.csv"], using: { products: "sales/products.csv" }, pipe }),
        );
        assert.equal(await tree.readText("/data/tea"), "kg\n1001.75\n");
      },
    );

    const missing = ninepfuseMissing();
    if (missing) console.log(`SKIP the sales example through 9pfuse: ${missing}`);
    else {
      await t.step("through 9pfuse, after a new export", async () => {
        await using mount = await mountFuse(alpha.node.socket);
        const project = `${mount.directory}/data/sales`;
        await Deno.writeTextFile(
          `${project}/raw/cork.csv`,
          "Product,Amount,Date,Postcode\nTEA,3.10,9 Mar 2025,T12\n",
        );
        expected = await totalsByAwk(project);
        assert.match(expected, /cork.csv,2025-03,Tea,310/);
        assert.equal(await mustRun("cat", [`${project}/totals.csv`]), expected);
      });
    }

    await t.step("on the second node, also without the first", async () => {
      await until(
        "beta has the totals",
        async () => (await beta.try("cat", TOTALS)).out === expected,
        WAIT_MS,
      );
      await alpha.stop();
      await using tree = await beta.tree();
      await tree.writeFile(
        "/data/sales/raw/ulm.csv",
        "Datum;Artikel;PLZ;Betrag\n01.03.2025;Tee;89073;2,00\n",
      );
      assert.match(await beta.run("cat", "/data/sales/clean/ulm.csv"), /Tea,89073,200$/m);
    });
  },
);
