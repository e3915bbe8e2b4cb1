/**
 * The user's settings for npm and pip, for downloads that Deno makes. Neither tool has to be installed. The first start runs this
 * code before any npm package is there, so it imports none.
 */
export { denoEnvironment } from "./deno_environment.ts";
export { type DownloadSettings, type IndexSettings, indexSettings, npmSettings } from "./settings.ts";
export { basicCredentials, withoutCredentials, withoutSecrets } from "./url_secrets.ts";
