const LOOPBACK = "localhost,127.0.0.0/8,::1";
let shared: Promise<Deno.HttpClient> | undefined;
/** Undefined until this isolate first uses TLS. */
let trustsNone: boolean | undefined;

/** `fetch` by the proxy of the environment, except for loopback: Deno would hand those requests to the proxy too. */
export async function webFetch(url: string | URL, init: RequestInit = {}): Promise<Response> {
  return await fetch(url, { ...init, client: await (shared ??= systemClient()) });
}

/** Trusts the system's authorities too, as curl does. */
async function systemClient(): Promise<Deno.HttpClient> {
  // A process with few permissions gets them by DENO_TLS_CA_STORE.
  if (Deno.permissions.querySync({ name: "sys" }).state !== "granted") return httpClient();
  const { trustedRoots } = await import("./trusted_roots.ts");
  return httpClient({ caCerts: await trustedRoots("system,mozilla") });
}

/** A client that uses no proxy for the hosts in `direct`, a list as in NO_PROXY, also after a redirect. */
export function httpClient(options: Deno.CreateHttpClientOptions = {}, direct = LOOPBACK): Deno.HttpClient {
  const own = Deno.env.get("NO_PROXY") ?? Deno.env.get("no_proxy");
  return clientWithSettings(
    { NO_PROXY: own?.trim() === "*" ? own : own ? `${own},${direct}` : direct },
    options,
  );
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
