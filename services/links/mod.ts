/** Dotfiles: the key `links` and the files behind `lux9 link` (docs/how-to/dotfiles.md). */
export type { LinkStatus, Review } from "./link.ts";
export { answerLinks } from "./link_control.ts";
export { Links } from "./links.ts";
