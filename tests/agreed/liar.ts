import { signBlock } from "../../mesh/consensus/dag/mod.ts";
import { type Checkpoint, signVote, type Vote } from "../../mesh/consensus/finality/mod.ts";
import { CRYPTO, signerOf, type SimulatedNode } from "./world.ts";

/**
 * Makes a voter tell each peer what splits the mesh: it proposes two valid checkpoints, signs VOTE and FINAL or SKIP for
 * whatever a peer has signed, writes two blocks with one number, and spoils the states that it hands out.
 */
export function makeLiar(node: SimulatedNode): void {
  const { world, name: member } = node;
  const signer = signerOf(node.key);
  const fooled = new Set(world.nodes.filter(() => world.random.chance(0.5)).map(({ name }) => name));
  const forksBlocks = world.random.chance(0.3);
  const echoed = new Set<string>();
  const states = new Map<number, string>();
  const sign = (era: string, { height, round }: Vote, kind: Vote["kind"], checkpoint?: Checkpoint) =>
    signVote({ kind, height, round, checkpoint, member }, era, signer, CRYPTO);

  node.tamper = {
    out(peer, message) {
      const { era } = message;
      const { height, ledger } = node.replica!.final;
      states.set(height + 1, ledger.hash(CRYPTO));
      if (!fooled.has(peer)) return message;
      if (message.kind === "part") return { ...message, rows: [...message.rows, ["counters", "fence", -1]] };
      if (message.kind === "blocks" && forksBlocks) {
        const blocks = message.blocks.map((block) =>
          block.key === signer.key
            ? signBlock({ ...block, payload: '{"seen":0,"changes":[]}' }, era, signer, CRYPTO)
            : block
        );
        return { ...message, blocks };
      }
      if (message.kind !== "votes") return message;
      const votes = message.votes.filter((vote) => vote.member === member && vote.kind === "VOTE").map(
        (vote) => {
          const state = states.get(vote.height) ?? "wrong";
          return sign(era, vote, "VOTE", {
            ...vote.checkpoint!,
            by: member,
            tips: [],
            state,
            voters: undefined,
          });
        },
      );
      return { ...message, votes };
    },

    in(peer, message) {
      if (message.kind !== "votes") return message;
      const { era } = message;
      for (const vote of message.votes) {
        if (vote.member !== peer || vote.kind === "FINAL" || echoed.has(vote.signature)) continue;
        echoed.add(vote.signature);
        const kinds: Vote["kind"][] = vote.checkpoint ? ["VOTE", "FINAL"] : ["SKIP"];
        node.send(peer, {
          kind: "votes",
          era,
          votes: kinds.map((kind) => sign(era, vote, kind, vote.checkpoint)),
        });
      }
      // Its honest replica would drop the key on seeing these.
      return { ...message, votes: message.votes.filter(({ key }) => key !== signer.key) };
    },
  };
}
