import assert from "node:assert/strict";
import type { HolderChange } from "./changes.ts";
import { copyHolder, type Holders, lossesOf, type VaultHolder } from "./losses.ts";

const ATTIC: VaultHolder = { name: "attic", isNode: true, holds: "whole", hasEvicted: false, claims: [] };
const USB: VaultHolder = { ...ATTIC, name: "/usb", isNode: false };
const CLAIMS = [{ id: "12345678", node: "beta" }];

function holders(whole: readonly string[], ...vaults: VaultHolder[]): Holders {
  const copies = ["alpha", "beta"].map((node) =>
    copyHolder(node, whole.includes(node) ? "whole" : "on-demand")
  );
  return {
    volume: "pics",
    self: "alpha",
    share: { name: "pics", sharer: "beta" },
    copies,
    vaults,
    unreadVaults: [],
  };
}

function expect(
  verdict: "passes" | "warns" | "refuses",
  facts: Holders,
  ...changes: (string | HolderChange)[]
): void {
  for (const change of changes) {
    const losses = lossesOf(
      typeof change === "string" ? { kind: "mesh", words: change.split(" ") } : change,
      facts,
    );
    const message = JSON.stringify([change, losses]);
    assert.equal(losses.length === 0, verdict === "passes", message);
    assert.equal(losses.some(({ isRefused }) => isRefused), verdict === "refuses", message);
  }
}

Deno.test("lossesOf keeps a bounded copy with its vault node, but blocks no revocation", () => {
  const facts = holders([], { ...ATTIC, hasEvicted: true });
  expect(
    "refuses",
    facts,
    "unshare pics",
    "unsubscribe pics",
    "leave",
    "role attic member",
    "role alpha relay",
    "share pics with=beta",
  );
  expect("warns", facts, "revoke attic", "invite KEY replaces=attic", "pause", {
    kind: "policy",
    volume: "pics",
    nodes: ["attic"],
  });
  expect(
    "passes",
    facts,
    "unshare other",
    "role attic vault",
    "role beta admin",
    "revoke beta",
    "share pics with=alpha",
  );
  expect("passes", holders([], { ...USB, hasEvicted: true }), "unshare pics", "leave");
});

Deno.test("lossesOf respects the claims of other nodes", () => {
  const vault = { ...ATTIC, claims: CLAIMS };
  const target = { volume: "pics", vault: "attic" };
  expect("refuses", holders([], vault), "unshare pics", "role attic relay", {
    kind: "drop-vault",
    ...target,
  });
  expect("warns", holders(["alpha"], vault), "unshare pics", "role beta relay");
  expect("passes", holders(["alpha"], vault), "leave", { kind: "new-key", ...target });
  expect("warns", { ...holders([], vault), share: undefined }, { kind: "new-key", ...target });
});

Deno.test("lossesOf warns when a copy on demand loses its last source", () => {
  expect("warns", holders(["beta"]), "revoke beta", "role beta vault", "leave");
  expect("warns", holders(["alpha"]), "unsubscribe pics drop", { kind: "remove-volume", volume: "pics" });
  expect("passes", holders(["beta"], USB), "revoke beta");
  expect("passes", holders(["alpha", "beta"]), "revoke beta", "unshare pics", "unsubscribe pics drop");
});

Deno.test("lossesOf drops a backup only if the evicted contents are known to be elsewhere", () => {
  const drop = { kind: "drop-vault", volume: "pics", vault: "/usb" } as const;
  const first = { ...ATTIC, hasEvicted: true, relation: "separate" } as const;
  expect("passes", holders([], USB, first), drop);
  for (const doubt of [{ relation: "same" }, { relation: "unknown" }, { holds: "lacking" }] as const) {
    expect("refuses", holders([], USB, { ...first, ...doubt }), drop);
  }
});

Deno.test("lossesOf warns of a stricter requirement that may cut off a holder", () => {
  const stricter = "share pics require=tpm";
  const facts = holders(["alpha"]);
  expect("warns", facts, stricter, "share pics with=alpha require=self-reported");
  expect("warns", holders([], { ...ATTIC, hasEvicted: true }), stricter);
  expect("passes", facts, "share other require=tpm");
  expect("passes", holders(["alpha", "beta"]), stricter);
  expect(
    "passes",
    { ...facts, share: { ...facts.share!, require: "tpm" } },
    stricter,
    "share pics require=self-reported",
  );
});
