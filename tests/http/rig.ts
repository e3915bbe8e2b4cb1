/** A node that serves HTTP on loopback, as `lux9 up` starts it. */
import { parseScope, Tokens } from "../../faces/access/mod.ts";
import { httpFolder } from "../../node/home/mod.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { ok } from "../support/lux9_command.ts";
import { makeHome, type NodeOptions, TestNode } from "../support/node.ts";
import { slowness } from "../support/slowness.ts";

export interface RigOptions extends Omit<NodeOptions, "home"> {
  /** What follows the listener's address, as `,mesh-ca`. */
  readonly httpOptions?: string;
}

export interface RigRequest extends RequestInit {
  /** Default: the owner's. Null sends none. */
  readonly token?: string | null;
  /** A body, sent by POST unless `method` says otherwise. */
  readonly json?: unknown;
}

const REQUEST_MS = 30_000;

export class HttpRig implements AsyncDisposable {
  readonly url: string;
  /** The owner's. */
  token = "";

  private constructor(public node: TestNode, readonly port: number, readonly options: NodeOptions) {
    this.url = `http://127.0.0.1:${port}`;
  }

  /** `/data` is a volume unless the options say otherwise. */
  static async start({ httpOptions = "", yaml = "", ...others }: RigOptions = {}): Promise<HttpRig> {
    const port = freePort();
    const home = await makeHome();
    const options: NodeOptions = { data: "volume", ...others, home };
    try {
      const node = await TestNode.start({
        ...options,
        yaml: `${yaml}\nhttp: ["127.0.0.1:${port}${httpOptions}"]\n`,
      });
      const rig = new HttpRig(node, port, options);
      rig.token = await rig.newToken();
      return rig;
    } catch (thrown) {
      await Deno.remove(home, { recursive: true });
      throw thrown;
    }
  }

  get tokens(): Tokens {
    return new Tokens(httpFolder(this.node.home));
  }

  /** Scopes are written as for `lux9 token create`. */
  async newToken(
    { user, scopes, expires }: { user?: string; scopes?: readonly string[]; expires?: Date } = {},
  ): Promise<string> {
    const wanted = { user, scopes: scopes?.map(parseScope), expires: expires?.toISOString() };
    return (await this.tokens.create({ kind: "token", ...wanted })).text;
  }

  fetch(path: string, { token = this.token, json, ...init }: RigRequest = {}): Promise<Response> {
    const headers = new Headers(init.headers);
    if (token !== null && !headers.has("authorization")) headers.set("authorization", `Bearer ${token}`);
    if (json !== undefined) headers.set("content-type", "application/json");
    return fetch(this.url + path, {
      signal: AbortSignal.timeout(Math.ceil(REQUEST_MS * slowness())),
      ...json === undefined ? {} : { method: "POST", body: JSON.stringify(json) },
      ...init,
      headers,
    });
  }

  /** The link of `lux9 open`, at `localhost`. */
  async signInUrl(): Promise<string> {
    return (await ok("open", "--print", "--home", this.node.home)).trim();
  }

  /** Kills the node, and starts it again on the same home and port. */
  async restart(): Promise<void> {
    await this.node[Symbol.asyncDispose]();
    this.node = await TestNode.start({ ...this.options, demo: false });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.node[Symbol.asyncDispose]();
    await Deno.remove(this.node.home, { recursive: true });
  }
}
