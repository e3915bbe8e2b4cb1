import { decodeReply, encodeRequest } from "./dhcp_message.ts";
import { dhcpStep, type Event, INITIAL, type Lease } from "./dhcp_step.ts";
import { bringUp, hardwareAddress, hasLink, setAddress } from "./interface.ts";
import { UdpSocket } from "./udp_socket.ts";

const SERVER_PORT = 67;
const CLIENT_PORT = 68;
const LINK_POLL_MS = 1000;

/** Keeps an interface configured, and yields each new, extended or lost lease. Throws when the interface is gone. */
export async function* dhcpClient(device: string, hostname: string): AsyncGenerator<Lease | undefined> {
  bringUp(device);
  const mac = hardwareAddress(device);
  using socket = new UdpSocket({ device, port: CLIENT_PORT });
  let state = INITIAL;
  let hadLink = false;

  async function nextEvent(): Promise<Event> {
    for (;;) {
      const isPlugged = !hadLink;
      hadLink = hasLink(device);
      if (isPlugged && hadLink) return { kind: "link" };
      const leftMs = state.dueMs - performance.now();
      if (leftMs <= 0) return { kind: "due" };
      const bytes = await socket.receive(Math.min(leftMs, LINK_POLL_MS));
      const reply = bytes && decodeReply(bytes, mac);
      if (reply) return { kind: "reply", reply };
    }
  }

  for (;;) {
    const event = await nextEvent();
    const before = state.lease;
    const step = dhcpStep(state, event, performance.now(), Math.random());
    state = step.state;
    // An extended lease leaves the interface alone, so that no packet is lost.
    if (settingsOf(state.lease) !== settingsOf(before)) setAddress(device, state.lease);
    if (step.send) socket.send(encodeRequest(step.send.request, mac, hostname), step.send.to, SERVER_PORT);
    if (state.lease !== before) yield state.lease;
  }
}

function settingsOf(lease: Lease | undefined): string | undefined {
  return lease && `${lease.address}/${lease.prefix} ${lease.router}`;
}
