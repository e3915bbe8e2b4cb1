import { NineError, reasonOf } from "../../os/mod.ts";

/** The user's settings for all HTTP requests of a process. */
export interface WebSettings {
  /** Replaces the proxy of the environment. */
  readonly proxy?: string;
  /** Why the settings could not be read, although they may have a proxy. Requests that would need it fail with this. */
  readonly unknownProxy?: Error;
  readonly noProxy?: readonly string[];
  /** Files with certificates that are trusted for one origin, beside the system's authorities. */
  readonly certificates?: readonly { readonly origin: string; readonly file: string }[];
}

type Variables = Readonly<Record<string, string | undefined>>;

const LOOPBACK = "localhost,127.0.0.0/8,::1";
/** Stands in for an unusable proxy, so that a redirect from an exempt host to another one fails too. */
const DEAD_SOCKET = "/dev/null/proxy";
let loadSettings = (): Promise<WebSettings> => Promise.resolve({});
let loadedSettings: Promise<WebSettings> | undefined;
/** By origin. */
const clients = new Map<string, Promise<Deno.HttpClient>>();
/** Undefined until this isolate first uses TLS. */
let trustsNone: boolean | undefined;

/** `load` is called at the next request. Running requests end under the old settings. */
export function configureWeb(load: () => Promise<WebSettings>): void {
  loadSettings = load;
  loadedSettings = undefined;
  for (const origin of clients.keys()) dropClient(origin);
}

/**
 * `fetch` by the user's proxy, except for loopback: Deno would hand those requests to the proxy too. Throws EACCES if the proxy
 * refuses the login. Callers add `throughProxy` to their other errors.
 */
export async function webFetch(url: string | URL, init: RequestInit = {}): Promise<Response> {
  const { origin } = new URL(url);
  const client = clients.getOrInsertComputed(origin, webClient);
  let response: Response;
  try {
    response = await fetch(url, { ...init, client: await client });
  } catch (thrown) {
    // The user may now install a certificate, which only a new client would know.
    if (!init.signal?.aborted && clients.get(origin) === client) dropClient(origin);
    // For an HTTPS request, Deno reports the status 407 only in these words.
    const wantsLogin = thrown instanceof TypeError &&
      /proxy authentication required/.test(reasonOf(thrown.cause ?? thrown));
    throw wantsLogin && await loginRefusal(url) || thrown;
  }
  const refusal = response.status === 407 && await loginRefusal(response.url);
  if (!refusal) return response;
  await response.body?.cancel();
  throw refusal;
}

/** For an error message: " through the proxy HOST:PORT" if requests to the URL use a proxy, else nothing. */
export async function throughProxy(url: string | URL): Promise<string> {
  const name = await proxyNameFor(url);
  return name ? ` through the proxy ${name}` : "";
}

async function loginRefusal(url: string | URL): Promise<NineError | undefined> {
  const name = await proxyNameFor(url);
  if (!name) return undefined;
  const source = await proxySource();
  return new NineError(
    "EACCES",
    `The proxy ${name} refuses the login (status 407): check the user and password in ${source}`,
  );
}

async function proxyNameFor(url: string | URL): Promise<string | undefined> {
  try {
    return (await routeTo(new URL(url), await (loadedSettings ??= loadSettings()))).proxyName;
  } catch {
    // The request has failed for the same reason, and its error says so.
    return undefined;
  }
}

/**
 * A new client for requests to one origin. It trusts the system's authorities too, as curl does. Throws if the origin needs a proxy,
 * and the one that is set cannot be used.
 */
export async function webClient(origin: string): Promise<Deno.HttpClient> {
  const settings = await (loadedSettings ??= loadSettings());
  const { options, variables } = await routeTo(new URL(origin), settings);
  // A process with few permissions gets its authorities by DENO_TLS_CA_STORE.
  if (Deno.permissions.querySync({ name: "sys" }).state !== "granted") {
    return clientWithSettings(variables, options);
  }
  const { readCertificates, trustedRoots }: typeof import("./trusted_roots.ts") = await import(
    import.meta.resolve("./trusted_roots.ts")
  );
  const caCerts = await trustedRoots();
  for (const one of settings.certificates ?? []) {
    if (one.origin === origin) caCerts.push(...await readCertificates(one.file));
  }
  return clientWithSettings(variables, { ...options, caCerts });
}

/** The options and variables that make a client use the proxy, also after a redirect. `proxyName` is set if this URL needs it. */
async function routeTo(
  { protocol, hostname }: URL,
  { proxy, noProxy = [], unknownProxy }: WebSettings,
): Promise<{ options: Deno.CreateHttpClientOptions; variables: Variables; proxyName?: string }> {
  const { exemptionsOf, isExempt, nameOfProxy, parseProxy, proxyOfEnvironment }:
    typeof import("./proxy_settings.ts") = await import(
      import.meta.resolve("./proxy_settings.ts")
    );
  const configured = unknownProxy ?? (proxy === undefined ? undefined : parseProxy(proxy, "outbound.proxy"));
  const http = configured ?? proxyOfEnvironment("http:");
  const https = configured ?? proxyOfEnvironment("https:");
  const direct = exemptionsOf([LOOPBACK, ...noProxy, ...configured ? [] : [noProxyVariable() ?? ""]]);
  const needed = isExempt(hostname, direct) ? undefined : protocol === "https:" ? https : http;
  if (needed instanceof Error) throw needed;
  const proxyName = needed && nameOfProxy(needed);
  const NO_PROXY = direct.join();
  // Other threads share the variables, so a configured proxy and its password stay out of them.
  if (configured) {
    const proxy: Deno.Proxy = configured instanceof Error
      ? { transport: "unix", path: DEAD_SOCKET }
      : { url: configured };
    return { options: { proxy }, variables: { NO_PROXY }, proxyName };
  }
  const [HTTP_PROXY, HTTPS_PROXY] = [http, https].map((one) =>
    one instanceof Error ? `unix:${DEAD_SOCKET}` : one
  );
  const ALL_PROXY = HTTP_PROXY === HTTPS_PROXY ? HTTP_PROXY : undefined;
  return { options: {}, variables: { HTTP_PROXY, HTTPS_PROXY, ALL_PROXY, NO_PROXY }, proxyName };
}

function dropClient(origin: string): void {
  // The request that wanted a client has reported why there is none.
  clients.get(origin)?.then((client) => client.close(), () => {});
  clients.delete(origin);
}

/** A client that uses no proxy for the hosts in `direct`, a list as in NO_PROXY, also after a redirect. */
export function httpClient(options: Deno.CreateHttpClientOptions = {}, direct = LOOPBACK): Deno.HttpClient {
  const own = noProxyVariable();
  return clientWithSettings(
    { NO_PROXY: own?.trim() === "*" ? own : own ? `${own},${direct}` : direct },
    options,
  );
}

function noProxyVariable(): string | undefined {
  return Deno.env.get("NO_PROXY") ?? Deno.env.get("no_proxy");
}

/** The name of a variable by which this process's environment sets a proxy. */
export function proxyVariable(): string | undefined {
  return ["HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY"].flatMap((name) => [name, name.toLowerCase()]).find((
    name,
  ) => Deno.env.get(name));
}

async function proxySource(): Promise<string | undefined> {
  return (await (loadedSettings ??= loadSettings())).proxy ? "outbound.proxy" : proxyVariable();
}

/** For a server that cannot be reached: says whether a proxy was in the way, or may be missing. */
export async function proxyAdvice(): Promise<string> {
  const source = await proxySource();
  return source
    ? `A proxy is set by ${source}: check it, or list the host under outbound.noProxy in lux9.yaml`
    : "If this network needs a proxy, set outbound.proxy in lux9.yaml: a node does not get the variables of your shell";
}

/**
 * Empties this process's trust store, to which `caCerts` only adds. Deno reads the settings once, when TLS is first used, so every
 * part of a node calls this before it makes a client, and brings its own roots. False if that came too late.
 */
export function trustNoAuthority(): boolean {
  if (trustsNone !== undefined) return trustsNone;
  // A comma is an empty list of stores.
  clientWithSettings({ DENO_TLS_CA_STORE: ",", DENO_CERT: undefined, NODE_EXTRA_CA_CERTS: undefined })
    .close();
  return trustsNone = true;
}

/** Deno takes some settings only from the environment. It is put back for the programs that this process starts. */
function clientWithSettings(
  settings: Variables,
  options: Deno.CreateHttpClientOptions = {},
): Deno.HttpClient {
  trustsNone ??= false;
  const set = (name: string, value?: string) =>
    value === undefined ? Deno.env.delete(name) : Deno.env.set(name, value);
  const before = Object.keys(settings).map((name) => [name, Deno.env.get(name)] as const);
  for (const [name, value] of Object.entries(settings)) set(name, value);
  try {
    return Deno.createHttpClient(options);
  } finally {
    for (const [name, value] of before) set(name, value);
  }
}
