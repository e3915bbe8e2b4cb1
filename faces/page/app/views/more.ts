import type { View } from "../base/view.ts";
import { heading } from "../parts/controls.ts";
import { moreLinks } from "../parts/navigation.ts";

/** The views that have no room in a phone's bar. */
export const view: View = () => Promise.resolve([heading("More", "This node and this device"), moreLinks]);
