/** Starts nginx and Caddy on loopback, with the examples of docs/how-to/proxy.md. */
import { execFileSync } from "node:child_process";
import { findTool } from "../../cli/base/system_tools.ts";
import { until } from "../support/slowness.ts";

export const HOST = "files.example.org";
export const LOGIN = { username: "ada", password: "made-up" };

export interface ProxySetup {
  readonly program: "nginx" | "caddy";
  readonly hasPassword?: boolean;
  /** Changes the manual's example. */
  edit?(example: string): string;
}

const MANUAL = Deno.readTextFileSync(new URL("../../docs/how-to/proxy.md", import.meta.url));

export async function startProxy(
  setup: ProxySetup,
  port: number,
  nodePort: number,
): Promise<AsyncDisposable> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(
    await Deno.makeTempDir({ prefix: "lux9-" }),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const { program, hasPassword, edit = (text) => text } = setup;
  const [site, password] = MANUAL.matchAll(new RegExp(`^\`\`\`${program}\\w*\n([^\`]+)`, "gm")).map((
    [, text],
  ) => text);
  const example = edit(site).replace("{\n", `{\n${hasPassword ? password : ""}`).replace(
    ":8090",
    `:${nodePort}`,
  );
  const newKey =
    "req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -keyout files.key -out files.crt";
  execFileSync("openssl", [
    ...newKey.split(" "),
    "-subj",
    `/CN=${HOST}`,
    "-addext",
    `subjectAltName=DNS:${HOST}`,
  ], { cwd: folder, stdio: "pipe" });
  const args = (program === "nginx" ? prepareNginx : prepareCaddy)(example, folder, port);
  const env = { XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder };
  stack.use(new Deno.Command(findTool(program)!, { args, env, stdin: "null" }).spawn());
  await until(`${program} listens`, async () => {
    using connection = await Deno.connect({ hostname: "127.0.0.1", port }).catch(() => undefined);
    return connection !== undefined;
  }, 20_000);
  return stack.move();
}

/** Writes the configuration, and returns the program's arguments. */
function prepareNginx(example: string, folder: string, port: number): string[] {
  const spools = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) =>
    `${name}_temp_path ${folder}/${name};`
  );
  const server = example.replace("443", `127.0.0.1:${port}`).replace(/\/etc\/(ssl|nginx)/g, folder);
  Deno.writeTextFileSync(`${folder}/passwords`, `${LOGIN.username}:{PLAIN}${LOGIN.password}\n`);
  Deno.writeTextFileSync(
    `${folder}/nginx.conf`,
    `daemon off; master_process off; pid ${folder}/pid; error_log stderr crit;
    events {} http { access_log off; gzip on; ${spools.join(" ")} ${server} }`,
  );
  return ["-e", "stderr", "-c", `${folder}/nginx.conf`];
}

function prepareCaddy(example: string, folder: string, port: number): string[] {
  const site = example
    .replace(`${HOST} {`, `${HOST}:${port} {\nbind 127.0.0.1\ntls ${folder}/files.crt ${folder}/files.key`)
    .replace(
      "HASH",
      () => String(execFileSync("caddy", ["hash-password", "--plaintext", LOGIN.password])).trim(),
    );
  const options = "admin off\nauto_https off\ngrace_period 1ms\nlog {\noutput discard\n}";
  Deno.writeTextFileSync(`${folder}/Caddyfile`, `{\n${options}\n}\n${site}`);
  return ["run", "--adapter", "caddyfile", "--config", `${folder}/Caddyfile`];
}
