import { createHash } from "node:crypto";
import { run } from "../../../tests/support/lux9_command.ts";

export const MIRROR_TOKEN = "sesame-of-the-mirror";

export interface NpmMirror extends AsyncDisposable {
  readonly url: string;
  /** `code` is a CommonJS module, and `fields` go into its package.json. */
  publish(name: string, version: string, code: string, fields?: object): Promise<void>;
  shutdown(): Promise<void>;
}

/**
 * An npm registry on loopback, which is the user's mirror in this process until it is disposed of. Like some real ones, it asks for
 * a token, and has its archives at paths of its own, with the token in their URLs.
 */
export function npmMirror(): NpmMirror {
  const stack = new AsyncDisposableStack();
  const folder = Deno.makeTempDirSync();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const packages = new Map<string, Record<string, object>>();
  const archives = new Map<string, Uint8Array<ArrayBuffer>>();
  const server = stack.use(
    Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url, headers }) => {
      if (headers.get("authorization") !== `Bearer ${MIRROR_TOKEN}`) {
        return new Response(null, { status: 401 });
      }
      if (archives.has(url)) return new Response(archives.get(url));
      const name = decodeURIComponent(new URL(url).pathname.slice(1));
      const versions = packages.get(name);
      if (!versions) return new Response(null, { status: 404 });
      return Response.json({ name, "dist-tags": { latest: Object.keys(versions).at(-1) }, versions });
    }),
  );
  const host = `127.0.0.1:${server.addr.port}`;
  const url = `http://${host}/`;
  Deno.writeTextFileSync(`${folder}/npmrc`, `//${host}/:_authToken=${MIRROR_TOKEN}\n`);
  stack.use(withVariable("LUX9_USERS_REGISTRY", url));
  stack.use(withVariable("NPM_CONFIG_USERCONFIG", `${folder}/npmrc`));
  return {
    url,
    async publish(name, version, code, fields) {
      const manifest = { name, version, ...fields };
      await Deno.mkdir(`${folder}/package`, { recursive: true });
      await Deno.writeTextFile(`${folder}/package/package.json`, JSON.stringify(manifest));
      await Deno.writeTextFile(`${folder}/package/index.js`, code);
      await run("tar", "--mtime=@0", "--sort=name", "-czf", `${folder}/archive`, "-C", folder, "package");
      const bytes = await Deno.readFile(`${folder}/archive`);
      const tarball = `${url}archives/${archives.size}?token=${MIRROR_TOKEN}`;
      archives.set(tarball, bytes);
      const integrity = `sha512-${createHash("sha512").update(bytes).digest("base64")}`;
      packages.set(name, { ...packages.get(name), [version]: { ...manifest, dist: { tarball, integrity } } });
    },
    shutdown: () => server.shutdown(),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

export function withVariable(name: string, value: string): Disposable {
  const old = Deno.env.get(name);
  Deno.env.set(name, value);
  return { [Symbol.dispose]: () => old === undefined ? Deno.env.delete(name) : Deno.env.set(name, old) };
}
