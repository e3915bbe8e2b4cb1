import { type Child, h } from "../base/dom.ts";
import { isWithin, link } from "../base/paths.ts";
import { button, failureToast, linkButton, toast } from "../parts/controls.ts";
import { icon } from "../parts/icon.ts";
import { canPin, pinningUsers } from "./users.ts";

/** Pins a folder, or leads to the pinned folders if it is one of them. */
export async function pinButton(path: string, user: string): Promise<Child> {
  if (!canPin) return undefined;
  const load = async () => (await import("./pinned.ts")).pinnedOf(user);
  const done = linkButton("pinned", "Kept offline", link("pinned"));
  const pins = pinningUsers().includes(user) ? await (await load()).store.pins() : [];
  if (pins.some((pin) => isWithin(path, pin.path))) return done;
  const element = button([icon("pinned"), "Keep offline"], async () => {
    const pinned = await load();
    toast("Copying the folder to this device…");
    await pinned.pin(path);
    element.replaceWith(done);
    const pin = (await pinned.store.pins()).find((one) => one.path === path);
    if (pin?.copiedAt && !pin.missing && pin.translators) {
      toast("You can now read and edit this folder offline");
    } else {
      failureToast(
        "Not all of the folder is on this device. ",
        h("a", { href: link("pinned") }, "See why"),
      );
    }
  });
  element.title = "Keep this folder on this device, to read and edit it offline";
  return element;
}
