/** HTTP next to nginx and `rclone serve webdav`, on one folder and in interleaved rounds. Needs them, wrk and curl. */
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { HttpRig } from "../../http/rig.ts";
import { inFolder, run } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import { until } from "../../support/slowness.ts";
import { freePort } from "../../../tools/test/free_port.ts";
import { cpuName, median, publish, table } from "../report.ts";

const { values } = parseArgs({
  options: {
    mib: { type: "string", default: "1024" },
    rounds: { type: "string", default: "3" },
    rest: { type: "string", default: "40" },
  },
});
const [MIB, ROUNDS, REST_SECONDS] = [values.mib, values.rounds, values.rest].map(Number);
const MEGABYTES_MAX = 130;
const DENO_ALONE = `${import.meta.dirname}/deno_alone.ts`;

await inFolder(async (folder) => {
  const files = `${folder}/files`;
  await fill(files);
  const yaml = `mounts: [{at: /f, host: ${files}}]`;
  const memory: string[][] = [];
  let idleMegabytes: number;
  {
    await using plain = await TestNode.start({ yaml, data: "volume" });
    idleMegabytes = plain.rssBytes() / 1e6;
  }
  const weigh = (what: string, node: TestNode) => {
    const megabytes = node.rssBytes() / 1e6;
    memory.push([
      what,
      (megabytes - idleMegabytes).toFixed(0),
      megabytes <= MEGABYTES_MAX ? "yes" : "**no**",
    ]);
  };
  await using rig = await HttpRig.start({ yaml });
  weigh("with a listener", rig.node);
  for (const path of ["/", "/api/v1/list?path=/f", "/api/v1/files/f/small"]) {
    await (await rig.fetch(path)).bytes();
  }
  weigh("after the page, a listing and a file", rig.node);
  await using nginx = await serve("nginx", (port) => ["-e", "stderr", "-c", nginxConfig(folder, port)]);
  await using rclone = await serve(
    "rclone",
    (port) => ["serve", "webdav", "-q", "--config=", `--addr=127.0.0.1:${port}`, files],
  );
  await using deno = await serve(Deno.execPath(), (port) => ["run", "-A", DENO_ALONE, files, `${port}`]);
  const speeds = await compare(
    [`${rig.url}/api/v1/files/f`, nginx.url, rclone.url, deno.url],
    `Authorization: Bearer ${rig.token}`,
    files,
  );
  weigh("right after the load above", rig.node);
  await sleep(REST_SECONDS * 1000);
  weigh(`${REST_SECONDS} s later`, rig.node);
  const text = [
    `${cpuName()}, ${navigator.hardwareConcurrency} cores for server and client. Medians of ${ROUNDS} rounds.`,
    table(["", "Lux9", "nginx", "rclone", "Deno alone", "of nginx", "of rclone", "met"], speeds),
    table(["a node", "MB more than without HTTP", "met"], memory),
  ].join("\n\n");
  console.log(text);
  if (Deno.args.length === 0) await publish("bench-http", text);
});

async function compare(urls: readonly string[], header: string, files: string): Promise<string[][]> {
  async function small(url: string): Promise<number> {
    const said = await output("wrk", "-t1", "-c32", "-d3s", "-H", header, `${url}/small`);
    if (/Non-2xx|Socket errors/.test(said)) throw new Error(said);
    return Number(/Requests\/sec:\s*(\S+)/.exec(said)![1]);
  }
  const curl = async (...args: string[]) =>
    MIB * 2 ** 20 / 1e6 /
    Number(await output("curl", "-fsS", "-H", header, "-o/dev/null", "-w%{time_total}", ...args));
  async function up(url: string): Promise<number> {
    const name = crypto.randomUUID();
    const speed = await curl("-T", `${files}/large`, `${url}/${name}`);
    await run("cmp", `${files}/large`, `${files}/${name}`);
    await Deno.remove(`${files}/${name}`);
    return speed;
  }
  const cases = {
    "GET of 1 KiB, 32 connections, /s": small,
    [`${MIB} MiB down, MB/s`]: (url: string) => curl(`${url}/large`),
    [`${MIB} MiB up, MB/s`]: up,
  };
  const rows: string[][] = [];
  for (const [name, measure] of Object.entries(cases)) {
    const rates = urls.map((): number[] => []);
    // The first round warms up.
    for (let round = 0; round <= ROUNDS; round++) {
      for (const [i, url] of urls.entries()) rates[i].push(await measure(url));
    }
    const medians = rates.map((each) => median(each.slice(1)));
    const [ofNginx, ofRclone] = medians.slice(1).map((theirs) => medians[0] / theirs);
    const met = ofNginx >= 0.5 && ofRclone > 1 ? "yes" : "**no**";
    rows.push([
      name,
      ...medians.map((rate) => Math.round(rate).toLocaleString("en")),
      ofNginx.toFixed(2),
      ofRclone.toFixed(2),
      met,
    ]);
  }
  return rows;
}

async function fill(files: string): Promise<void> {
  await Deno.mkdir(files);
  await Deno.writeFile(`${files}/small`, randomBytes(1024));
  for (let i = 0; i < MIB; i++) {
    await Deno.writeFile(`${files}/large`, randomBytes(2 ** 20), { append: true });
  }
  await run("sync", `${files}/large`);
}

function nginxConfig(folder: string, port: number): string {
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) =>
    `${kind}_temp_path ${folder}/tmp;`
  );
  Deno.writeTextFileSync(
    `${folder}/nginx.conf`,
    `daemon off; master_process off; pid ${folder}/pid; events {}
    http {
      access_log off; sendfile on; tcp_nopush on; client_max_body_size 0; ${temporary.join(" ")}
      server { listen 127.0.0.1:${port}; root ${folder}/files; dav_methods PUT; }
    }`,
  );
  return `${folder}/nginx.conf`;
}

async function serve(
  program: string,
  args: (port: number) => string[],
): Promise<AsyncDisposable & { url: string }> {
  const port = freePort();
  const url = `http://127.0.0.1:${port}`;
  const child = new Deno.Command(program, { args: args(port) }).spawn();
  await until(
    `${program} serves`,
    () => fetch(`${url}/small`, { method: "HEAD" }).then(({ ok }) => ok, () => false),
  );
  return { url, [Symbol.asyncDispose]: () => child[Symbol.asyncDispose]() };
}

async function output(program: string, ...args: string[]): Promise<string> {
  const { success, stdout } = await new Deno.Command(program, { args, stderr: "inherit" }).output();
  if (!success) throw new Error(`${program} failed`);
  return new TextDecoder().decode(stdout);
}
