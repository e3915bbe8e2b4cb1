/** HTTP next to nginx and `rclone serve webdav`, on one folder and in interleaved rounds. Needs them, wrk and curl. */
import { randomBytes } from "node:crypto";
import { parseArgs } from "node:util";
import { HttpRig } from "../http/rig.ts";
import { inFolder, run } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { bundledLauncher } from "./bundled_launcher.ts";
import { inTurn, publish, Samples } from "./report.ts";

const { values } = parseArgs({
  options: {
    mib: { type: "string", default: "1024" },
    rounds: { type: "string", default: "3" },
  },
});
const MIB = Number(values.mib);
const launcher = await bundledLauncher();

await inFolder(async (folder) => {
  const files = `${folder}/files`;
  await fill(files);
  const yaml = `mounts: [{at: /f, host: ${files}}]`;
  await using rig = await HttpRig.start({ yaml, launcher });
  await using nginx = await serve("nginx", (port) => ["-e", "stderr", "-c", nginxConfig(folder, port)]);
  await using rclone = await serve(
    "rclone",
    (port) => ["serve", "webdav", "-q", "--config=", `--addr=127.0.0.1:${port}`, files],
  );
  const urls = { Lux9: `${rig.url}/api/v1/files/f`, nginx: nginx.url, rclone: rclone.url };
  const samples = await compare(urls, `Authorization: Bearer ${rig.token}`, files);
  await publish("bench http", samples.table("work"));
});

async function compare(urls: Record<string, string>, header: string, files: string): Promise<Samples> {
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
    [`${MIB.toLocaleString("en")} MiB down, MB/s`]: (url: string) => curl(`${url}/large`),
    [`${MIB.toLocaleString("en")} MiB up, MB/s`]: up,
  };
  const samples = new Samples(Object.keys(urls));
  for (const [row, measure] of Object.entries(cases)) {
    // The first round warms up.
    for (let round = 0; round <= Number(values.rounds); round++) {
      for (const [name, url] of inTurn(Object.entries(urls), round)) {
        const rate = await measure(url);
        if (round > 0) samples.add(row, name, rate);
      }
    }
  }
  return samples;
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
