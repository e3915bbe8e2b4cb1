import { div, fill, h } from "./base/dom.ts";
import { signIn } from "./session.ts";
import { failure, field } from "./parts/controls.ts";

export function signInForm(problem?: unknown): HTMLElement {
  const error = div("", problem !== undefined && failure(problem));
  const token = h("input", {
    type: "password",
    required: true,
    autocomplete: "current-password",
    autofocus: true,
  });
  function onsubmit(event: Event): void {
    event.preventDefault();
    signIn(token.value.trim()).then(() => location.reload(), (thrown) => fill(error, failure(thrown)));
  }
  return h(
    "main",
    { class: "sign-in" },
    h(
      "form",
      { class: "card padded stack", onsubmit },
      h("img", { src: "app/icon.svg", alt: "", width: 48, height: 48 }),
      h("h1", {}, "Sign in to Lux9"),
      h(
        "p",
        { class: "muted" },
        "Run ",
        h("code", {}, "lux9 open"),
        " on the node, or paste a token from ",
        h("code", {}, "lux9 token create"),
        ". Or choose Devices in a signed-in browser, and scan a new QR code.",
      ),
      field("Token", token),
      error,
      h("button", { class: "primary" }, "Sign in"),
    ),
  );
}
