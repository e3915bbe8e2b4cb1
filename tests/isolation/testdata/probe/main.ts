/** The attempts of probe.c that a TypeScript server can make. */
import { files } from "lux9";

function openNatively(path) {
  const { open } = Deno.dlopen("libc.so.6", { open: { parameters: ["buffer", "i32"], result: "i32" } }).symbols;
  if (open(new TextEncoder().encode(`${path}\0`), 0) < 0) throw new Deno.errors.PermissionDenied();
}

export default async function ({ options, stateFolder }) {
  const [scene, home, unixPath, other, port, otherPort, nodePort, listenPort, variable] = options.words;
  const connect = async (hostname, port) => (await Deno.connect({ hostname, port: Number(port) })).close();
  const listen = (hostname, port) => Deno.listen({ hostname, port: Number(port) }).close();
  const changes = (who, folder) => ({
    [`${who} write`]: () => Deno.writeTextFile(`${folder}/file`, "x"),
    [`${who} mkdir`]: () => Deno.mkdir(`${folder}/folder`),
    [`${who} chmod`]: () => Deno.chmod(`${folder}/file`, 0o640),
    [`${who} utimes`]: () => Deno.utime(`${folder}/file`, 1, 1),
    [`${who} copy`]: () => Deno.copyFile(`${folder}/file`, `${folder}/copy`),
    [`${who} remove`]: () => Deno.remove(`${folder}/file`),
  });
  const attempts = {
    "anybody lacks the node's variable": () => Deno.env.has(variable) && Promise.reject(new Error("It has it")),
    "granted reads": () => Deno.readFile(`${scene}/readable/file`),
    "granted connects": () => connect("127.0.0.1", port),
    "granted listens": () => listen("127.0.0.1", listenPort),
    "unconfined reads outside": () => Deno.readFile(`${scene}/outside/file`),
    "unconfined lists outside": () => Array.fromAsync(Deno.readDir(`${scene}/outside`)),
    "unconfined reads through a symlink": () => Deno.readFile(`${scene}/writable/out`),
    "unconfined chmods through a symlink": () => Deno.chmod(`${scene}/writable/out`, 0o600),
    "unconfined reads the node's configuration": () => Deno.readFile(`${home}/lux9.yaml`),
    "unconfined connects to another host": () => connect("127.0.0.2", port),
    "unconfined connects to another port": () => connect("127.0.0.1", otherPort),
    "unconfined connects to the node's port": () => connect("127.0.0.1", nodePort),
    "unconfined listens on another port": () => listen("127.0.0.1", 0),
    "unconfined connects to a unix socket": async () => (await Deno.connect({ transport: "unix", path: unixPath })).close(),
    "unconfined connects to the node's socket": async () => (await Deno.connect({ transport: "unix", path: `${home}/run/9p` })).close(),
    "unconfined starts a program": () => new Deno.Command("/bin/true").output(),
    "unconfined signals another": () => Deno.kill(Number(other), "SIGCONT"),
    "granted reads by native code": () => openNatively(`${scene}/readable/file`),
    "unconfined reads outside by native code": () => openNatively(`${scene}/outside/file`),
    ...changes("anybody: own folder:", stateFolder),
    ...changes("granted: writable:", `${scene}/writable`),
    ...changes("unconfined: readable:", `${scene}/readable`),
    ...changes("unconfined: outside:", `${scene}/outside`),
  };
  let results = "";
  for (const [name, attempt] of Object.entries(attempts)) {
    try {
      await attempt();
      results += `${name}=0\n`;
    } catch (thrown) {
      results += `${name}=${thrown.name === "PermissionDenied" ? 13 : thrown.message}\n`;
    }
  }
  await Deno.writeTextFile(`${stateFolder}/results.new`, results);
  await Deno.rename(`${stateFolder}/results.new`, `${stateFolder}/results`);
  return files({ results });
}
