/** A real Prometheus scrapes a real node, and evaluates the example rules with their waiting times removed. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import type { Facts } from "../../services/overview/facts.ts";
import { nodeMetrics } from "../../services/overview/metrics.ts";
import { overviewOf } from "../../services/overview/overview_of.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { ROOT } from "../docs/page.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { skipUnless } from "../support/skip.ts";
import { until } from "../support/slowness.ts";

const PROGRAM = [`${ROOT}.lux9/prometheus/bin`, ...Deno.env.get("PATH")!.split(":")]
  .map((folder) => `${folder}/prometheus`).find(existsSync);
const PROMETHEUS = {
  isThere: () => PROGRAM !== undefined,
  reason: "prometheus is not installed: .ci/run --install --all gets it",
};

const name = "Prometheus scrapes a node by a scoped token, and each example rule fires";
Deno.test(name, { ignore: !skipUnless(name, PROMETHEUS) }, () =>
  inFolder(async (folder) => {
    const home = `${folder}/home`;
    const disk = `${folder}/a "quoted" disk`;
    const address = `127.0.0.1:${freePort()}`;
    const on = (...words: string[]) => ok(...words, "--home", home);
    await Deno.mkdir(home);
    await Deno.mkdir(disk);
    await using node = await TestNode.start({ home, yaml: `http: ["${address}"]`, data: "volume" });
    await on("put", `${home}/lux9.yaml`, "/data/first");
    await on("vault", "add", "data", `${disk}/vault`);
    const token = (await on("token", "create", "--scope", "/metrics:read")).trim();
    assert.equal(await (await fetch(`http://${address}/healthz`)).text(), "up\n");
    assert.equal((await fetch(`http://${address}/metrics`, { method: "HEAD" })).status, 401);

    let isStrained = true;
    await using staged = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async () =>
        new Response(
          await nodeMetrics(stagedFacts(isStrained), overviewOf(stagedFacts(isStrained)), [{
            name: "nas",
            level: isStrained ? "attention" : "ok",
            problems: [],
          }]),
        ),
    );
    const stagedAddress = `127.0.0.1:${staged.addr.port}`;
    await using prometheus = await startPrometheus(folder, [address, stagedAddress], token);
    const has = (query: string) => until(query, () => prometheus.finds(query), 60_000);
    const firing = (labels: string) => `ALERTS{alertstate="firing",${labels}}`;

    for (const alert of ["Lux9BackupSlow", "Lux9DiskLow", "Lux9QuorumAtRisk", "Lux9PeerProblem"]) {
      await has(firing(`alertname="${alert}",instance="${stagedAddress}"`));
    }
    isStrained = false;
    await has(`absent(${firing(`instance="${stagedAddress}"`)})`);

    const failedBackup = firing('alertname="Lux9Problem",severity="critical",id=~"vault:data in .*"');
    await has(`lux9_vault_behind{volume="data"} == 0 unless on() ${failedBackup}`);
    await Deno.rename(disk, `${folder}/unplugged`);
    await on("put", `${home}/lux9.yaml`, "/data/second");
    await has(failedBackup);
    await Deno.rename(`${folder}/unplugged`, disk);
    await has(`lux9_vault_behind{volume="data"} == 0 unless on() ${failedBackup}`);
    await node.stop();
    await has(firing(`alertname="Lux9Down",instance="${address}"`));
  }));

/** States that would take a real node a day, a small disk and three voters. */
function stagedFacts(isStrained: boolean): Facts {
  return {
    failures: [],
    vaults: [{
      volume: "photos",
      vault: "nas",
      state: "working",
      hasChanges: isStrained,
      time: "2024-01-01",
    }],
    health: {
      volumes: [],
      disk: { bytes: 100, freeBytes: isStrained ? 9 : 11 },
      mesh: { voters: ["a", "b", "c"], quorum: { needed: 2, missing: isStrained ? ["c"] : [] } },
    },
  } as unknown as Facts;
}

async function startPrometheus(folder: string, targets: string[], credentials: string) {
  const rules = await Deno.readTextFile(`${ROOT}docs/examples/alerts.yml`);
  await Deno.writeTextFile(
    `${folder}/alerts.yml`,
    rules.replace(/for: \d+[mh]/g, "for: 0s").replaceAll("[5m]", "[5s]"),
  );
  await Deno.writeTextFile(
    `${folder}/prometheus.yml`,
    JSON.stringify({
      global: { scrape_interval: "2s", evaluation_interval: "1s" },
      rule_files: ["alerts.yml"],
      scrape_configs: [{ job_name: "lux9", authorization: { credentials }, static_configs: [{ targets }] }],
    }),
  );
  const address = `127.0.0.1:${freePort()}`;
  const child = new Deno.Command(PROGRAM!, {
    args: [
      `--config.file=${folder}/prometheus.yml`,
      `--storage.tsdb.path=${folder}/series`,
      `--web.listen-address=${address}`,
      "--log.level=error",
    ],
    stdin: "null",
  }).spawn();
  return {
    async finds(query: string): Promise<boolean> {
      // It refuses connections, and then queries, until it has started.
      const answer = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`)
        .then((response) => response.json()).catch(() => undefined);
      assert.equal(answer?.error, undefined);
      return answer?.data.result.length > 0;
    },
    [Symbol.asyncDispose]: () => child[Symbol.asyncDispose](),
  };
}
