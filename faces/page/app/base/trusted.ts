/** The page's only Trusted Types policy. No other code can turn a string into markup or a script. */
const rules = { createHTML: (text: string) => text, createScriptURL: (url: string) => url };
const { trustedTypes } = globalThis as {
  trustedTypes?: { createPolicy(name: string, given: typeof rules): typeof rules };
};
const policy = trustedTypes?.createPolicy("lux9", rules) ?? rules;

/** The document loads and runs nothing. Its nodes must never be moved into the page. */
export function parseInert(html: string): Document {
  return new DOMParser().parseFromString(policy.createHTML(html), "text/html");
}

export function startWorker(): Worker {
  return new Worker(policy.createScriptURL("app/lux9/faces/page/worker/main.ts"), { type: "module" });
}

export function registerServiceWorker(): void {
  // Private windows refuse it; the page then works online only.
  navigator.serviceWorker?.register(policy.createScriptURL("app/service_worker.ts"), { scope: "./" }).catch(
    () => {},
  );
}
