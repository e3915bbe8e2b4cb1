import { div } from "../base/dom.ts";
import type { View } from "../base/view.ts";
import { linkList } from "../folder/share.ts";
import { empty, heading } from "../parts/controls.ts";

export const view: View = async () => [
  heading("Links", "Shared with people who do not sign in"),
  await linkList(undefined, div("card", empty("links", "No links", "Share makes one for a file or folder."))),
];
