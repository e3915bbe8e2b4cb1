/** The user's settings for all HTTP requests of a process. */
export interface WebSettings {
  /** Replaces the proxy of the environment. */
  readonly proxy?: string;
  readonly noProxy?: readonly string[];
  /** Files with certificates that are trusted for one origin, beside the system's authorities. */
  readonly certificates?: readonly { readonly origin: string; readonly file: string }[];
}

const LOOPBACK = "localhost,127.0.0.0/8,::1";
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

/** `fetch` by the user's proxy, except for loopback: Deno would hand those requests to the proxy too. */
export async function webFetch(url: string | URL, init: RequestInit = {}): Promise<Response> {
  const { origin } = new URL(url);
  const client = clients.getOrInsertComputed(origin, webClient);
  try {
    return await fetch(url, { ...init, client: await client });
  } catch (thrown) {
    // The user may now install a certificate, which only a new client would know.
    if (!init.signal?.aborted && clients.get(origin) === client) dropClient(origin);
    throw thrown;
  }
}

/** A new client for requests to one origin. It trusts the system's authorities too, as curl does. */
export async function webClient(origin: string): Promise<Deno.HttpClient> {
  // A process with few permissions gets them by DENO_TLS_CA_STORE.
  if (Deno.permissions.querySync({ name: "sys" }).state !== "granted") return httpClient();
  const { proxy, noProxy = [], certificates = [] } = await (loadedSettings ??= loadSettings());
  const { readCertificates, trustedRoots }: typeof import("./trusted_roots.ts") = await import(
    import.meta.resolve("./trusted_roots.ts")
  );
  const caCerts = await trustedRoots();
  for (const one of certificates) {
    if (one.origin === origin) caCerts.push(...await readCertificates(one.file));
  }
  return httpClient({ caCerts }, [LOOPBACK, ...noProxy].join(), proxy);
}

function dropClient(origin: string): void {
  // The request that wanted a client has reported why there is none.
  clients.get(origin)?.then((client) => client.close(), () => {});
  clients.delete(origin);
}

/** A client that uses no proxy for the hosts in `direct`, a list as in NO_PROXY, also after a redirect. */
export function httpClient(
  options: Deno.CreateHttpClientOptions = {},
  direct = LOOPBACK,
  proxy: string | undefined = undefined,
): Deno.HttpClient {
  if (proxy !== undefined) {
    return clientWithSettings(
      { ALL_PROXY: proxy, HTTP_PROXY: proxy, HTTPS_PROXY: proxy, NO_PROXY: direct },
      options,
    );
  }
  const own = Deno.env.get("NO_PROXY") ?? Deno.env.get("no_proxy");
  return clientWithSettings(
    { NO_PROXY: own?.trim() === "*" ? own : own ? `${own},${direct}` : direct },
    options,
  );
}

/** The name of a variable by which this process's environment sets a proxy. */
export function proxyVariable(): string | undefined {
  return ["HTTPS_PROXY", "HTTP_PROXY", "ALL_PROXY"].flatMap((name) => [name, name.toLowerCase()]).find((
    name,
  ) => Deno.env.get(name));
}

/** For a server that cannot be reached: says whether a proxy was in the way, or may be missing. */
export async function proxyAdvice(): Promise<string> {
  const source = (await (loadedSettings ??= loadSettings())).proxy ? "outbound.proxy" : proxyVariable();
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
  settings: Readonly<Record<string, string | undefined>>,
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
