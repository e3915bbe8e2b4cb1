/**
 * Decides where a download goes, and how. A user with only one of npm and pip has configured only that one, yet Lux9 downloads from
 * both registries. So the proxy and the certificate authorities of each tool also serve the other.
 */
import { pathToFileURL } from "node:url";
import { NineError } from "../../os/mod.ts";
import { netrcLogin } from "./netrc.ts";
import { readNpmConfig, realProgram } from "./npm_config.ts";
import { readPipConfig } from "./pip_config.ts";
import { type Environment, expandHome, readSettingsFile } from "./settings_file.ts";
import { basicCredentials, withoutCredentials } from "./url_secrets.ts";

export interface DownloadSettings {
  /** Variables that tell Deno the proxy and the registry. The registry is absent if the user chose none, and has no password. */
  readonly variables: Readonly<Record<string, string>>;
  /** Certificates in PEM, to be trusted beside the system's. */
  readonly authorities: string;
  /** The entries of an .npmrc for credentials and for the registries of scopes. */
  readonly npmrc: ReadonlyMap<string, string>;
  /** Hosts whose certificates the user has told npm or pip not to check. Only downloads with a pinned hash follow this. */
  readonly uncheckedHosts: readonly string[] | "all";
}

export interface IndexSettings extends DownloadSettings {
  /** The pages and folders that may list the project's wheels, with their credentials. */
  readonly listings: readonly URL[];
  /** The user has neither named an index nor turned indexes off, so the public one is asked too. */
  readonly usesPublicIndex: boolean;
}

type Config = ReadonlyMap<string, string>;

/** For downloads from npm's registry. `project` is a folder that may have an .npmrc of its own. */
export async function npmSettings(
  project?: string,
  env: Environment = Deno.env.toObject(),
): Promise<DownloadSettings> {
  const npm = await readNpmConfig(env, project);
  const pip = await readPipConfig(env);
  const pipsProxy = await realProgram("npm", env) ? undefined : pip.get("proxy");
  const variables = proxyVariables(npmProxy(npm), pipsProxy, npm, env);
  const npmrc = new Map([...npm].filter(([key]) => /^\/\/|^@.*:registry$/.test(key)));
  const named = npm.get("registry");
  if (named) {
    const registry = parseUrl(named.replace(/\/*$/, "/"), "npm's registry");
    variables.NPM_CONFIG_REGISTRY = withoutCredentials(registry).href;
    // Deno ignores credentials in the URL, and those without a registry in front, which older npm allows.
    const prefix = `//${registry.host}${registry.pathname}:`;
    const inUrl = basicCredentials(registry);
    if (inUrl) npmrc.set(`${prefix}_auth`, inUrl);
    if (!npmrc.keys().some((key) => key.startsWith(`//${registry.host}/`) && key.includes(":_"))) {
      for (const key of ["_auth", "_authToken", "username", "_password"]) {
        if (npm.has(key)) npmrc.set(prefix + key, npm.get(key)!);
      }
    }
  }
  return {
    variables,
    authorities: await authoritiesOf(npm, pip, env),
    npmrc,
    uncheckedHosts: npm.get("strict-ssl") === "false" ? "all" : [],
  };
}

/** For downloading a wheel of this project from the Python package index. */
export async function indexSettings(
  project: string,
  env: Environment = Deno.env.toObject(),
): Promise<IndexSettings> {
  const npm = await readNpmConfig(env);
  const pip = await readPipConfig(env);
  const list = (key: string): string[] => pip.get(key)?.match(/\S+/g) ?? [];
  const places = list("find-links");
  const usesIndexes = !/^(1|y|yes|t|true|on)$/i.test(pip.get("no-index") ?? "");
  if (usesIndexes) {
    const indexes = [...list("index-url"), ...list("extra-index-url")];
    places.push(...indexes.map((index) => index.replace(/\/*$/, `/${project}/`)));
  }
  const netrc = await readSettingsFile(env.NETRC ?? "~/.netrc", env);
  const listings = places.map((place) => {
    if (!place.includes(":")) return pathToFileURL(expandHome(place, env));
    return withLogin(parseUrl(place, "pip's index-url, extra-index-url or find-links"), netrc);
  });
  // npm's strict-ssl is no permission to send pip's credentials to an unverified server.
  const followsNpm = npm.get("strict-ssl") === "false" && !listings.some(basicCredentials);
  return {
    listings,
    usesPublicIndex: usesIndexes && !pip.get("index-url"),
    variables: proxyVariables(pip.get("proxy"), npmProxy(npm), npm, env),
    authorities: await authoritiesOf(npm, pip, env),
    npmrc: new Map(),
    uncheckedHosts: followsNpm ? "all" : list("trusted-host").map((host) => host.replace(/:\d+$/, "")),
  };
}

function npmProxy(npm: Config): string | undefined {
  return [npm.get("https-proxy"), npm.get("proxy")].find((proxy) => proxy && proxy !== "false");
}

/** A tool's own setting wins over the environment, as it does in npm and pip. The other tool's setting comes last. */
function proxyVariables(
  own: string | undefined,
  other: string | undefined,
  npm: Config,
  env: Environment,
): Record<string, string> {
  const variables: Record<string, string> = {};
  const proxy = own || (env.HTTPS_PROXY || env.https_proxy ? undefined : other);
  if (proxy) {
    variables.HTTPS_PROXY = proxy;
    variables.HTTP_PROXY = proxy;
  }
  const direct = [env.NO_PROXY ?? env.no_proxy, npm.get("noproxy")?.replaceAll("\n", ",")].filter(Boolean);
  if (direct.length > 0) variables.NO_PROXY = direct.includes("*") ? "*" : direct.join(",");
  return variables;
}

async function authoritiesOf(npm: Config, pip: Config, env: Environment): Promise<string> {
  const paths = new Set([
    npm.get("cafile"),
    pip.get("cert"),
    env.DENO_CERT,
    env.NODE_EXTRA_CA_CERTS,
    env.REQUESTS_CA_BUNDLE,
    env.CURL_CA_BUNDLE,
  ]);
  const texts = await Promise.all([...paths].map((path) => readSettingsFile(path, env)));
  return [...texts, npm.get("ca")].filter(Boolean).join("\n");
}

/** Adds the login that .netrc has for the host, unless the URL has one. */
function withLogin(url: URL, netrc: string): URL {
  const entry = netrcLogin(netrc, url.hostname);
  if (entry === undefined || basicCredentials(url)) return url;
  url.username = encodeURIComponent(entry.login ?? "");
  url.password = encodeURIComponent(entry.password ?? "");
  return url;
}

/** The message leaves the text out, since a password cannot be found in a malformed URL. */
function parseUrl(text: string, setting: string): URL {
  const url = URL.parse(text);
  if (url !== null && /^(https?|file):$/.test(url.protocol)) return url;
  throw new NineError(
    "EINVAL",
    `The setting of ${setting} is not a URL: write https://HOST/PATH, and percent-encode a password in it`,
  );
}
