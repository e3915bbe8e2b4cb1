import { gauge, metric } from "../../lib/text/prometheus.ts";
import type { MeshStatus } from "./status.ts";

/** The contents of `/mesh/metrics`. */
export function metricsText({ mesh, node, members, volumes }: MeshStatus): string {
  const others = members.filter(({ way }) => way !== "self");
  const copies = volumes.flatMap(({ name, here }) =>
    here === undefined ? [] : here.copies.map((copy) => ({ ...copy, volume: name }))
  );
  const known = others.filter(({ latencyMs }) => latencyMs !== undefined);
  const held = volumes.flatMap(({ name, here }) => here === undefined ? [] : [{ ...here, volume: name }]);
  const flows = held.flatMap(({ volume, transfers = [] }) =>
    transfers.flatMap((transfer) =>
      (["received", "sent"] as const).map((direction) =>
        [{ volume, peer: transfer.node, direction }, transfer[direction]] as const
      )
    )
  );
  return [
    gauge("lux9_mesh_info", "The mesh and the name of this node in it.", [[{ mesh, node }, 1]]),
    gauge(
      "lux9_mesh_peer_connected",
      "1 if the member can be reached now.",
      others.map(({ name, way }) => [{ peer: name }, way === "away" ? 0 : 1]),
    ),
    gauge(
      "lux9_mesh_peer_latency_seconds",
      "How long an answer of the member takes.",
      known.map(({ name, latencyMs }) => [{ peer: name }, latencyMs! / 1000]),
    ),
    gauge(
      "lux9_mesh_volume_copies",
      "Members that have a replica of the volume.",
      volumes.map(({ name, holders }) => [{ volume: name }, holders.length]),
    ),
    gauge(
      "lux9_mesh_volume_equal",
      "1 if the replica here and that of the member are the same.",
      copies.filter(({ state }) => state !== "unchecked").map((
        { volume, node, state },
      ) => [{ volume, peer: node }, state === "equal" ? 1 : 0]),
    ),
    gauge(
      "lux9_mesh_volume_paused",
      "1 if the volume is paused on this node.",
      held.map(({ volume, isPaused }) => [{ volume }, isPaused ? 1 : 0]),
    ),
    metric(
      "counter",
      "lux9_mesh_volume_transfer_bytes_total",
      "Bytes of the volume exchanged with the member since this node started.",
      flows.map(([labels, { bytes }]) => [labels, bytes]),
    ),
    gauge(
      "lux9_mesh_volume_transfer_bytes_per_second",
      "The rate of the running transfer, over the last seconds.",
      flows.map(([labels, { bytesPerSecond }]) => [labels, bytesPerSecond]),
    ),
  ].join("");
}
