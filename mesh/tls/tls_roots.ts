const SETTINGS = ["DENO_TLS_CA_STORE", "DENO_CERT"];
let isPinned = false;

/**
 * Makes this process trust no certificate authority. `caCerts` of `Deno.startTls` only adds to what is trusted anyway, so
 * that an authority that the machine knows, as that of a company's proxy, could pass for any member. Deno reads these
 * settings once, when TLS is first used: so it is used here, and the settings are put back for programs that are started.
 */
export function trustNoAuthority(): void {
  if (isPinned) return;
  isPinned = true;
  const before = SETTINGS.map((name) => [name, Deno.env.get(name)] as const);
  for (const [name] of before) Deno.env.delete(name);
  // An empty list of stores.
  Deno.env.set("DENO_TLS_CA_STORE", ",");
  try {
    Deno.createHttpClient({}).close();
  } finally {
    for (const [name, value] of before) {
      if (value === undefined) Deno.env.delete(name);
      else Deno.env.set(name, value);
    }
  }
}
