/**
 * A simulated Modbus device, to try the driver `modbus` without hardware. Run by itself with a port, it is an energy meter on
 * 127.0.0.1, whose register map is meter.yaml.
 */
import { Buffer } from "node:buffer";
import { createServer, type Server } from "node:net";

const ADDRESSES = 256;
const ILLEGAL_FUNCTION = 1;
const ILLEGAL_ADDRESS = 2;

export class Meter {
  /** Two bytes for each register, the high one first. */
  readonly input: Buffer = Buffer.alloc(2 * ADDRESSES);
  readonly holding: Buffer = Buffer.alloc(2 * ADDRESSES);
  /** One byte for each. */
  readonly coils: Buffer = Buffer.alloc(ADDRESSES);

  /** Answers a request, which begins with its function code. */
  answer(request: Buffer): Buffer {
    const [code] = request;
    const refusal = (exception: number) => Buffer.of(code | 0x80, exception);
    if (![1, 3, 4, 5, 6, 16].includes(code) || request.length < 5) return refusal(ILLEGAL_FUNCTION);
    const at = request.readUInt16BE(1);
    const count = code === 5 || code === 6 ? 1 : request.readUInt16BE(3);
    if (at + count > ADDRESSES || count > 125) return refusal(ILLEGAL_ADDRESS);
    if (code === 1) {
      const bits = Buffer.alloc(Math.ceil(count / 8));
      for (let i = 0; i < count; i++) bits[i >> 3] |= this.coils[at + i] << i % 8;
      return Buffer.of(code, bits.length, ...bits);
    }
    if (code === 3 || code === 4) {
      const table = code === 3 ? this.holding : this.input;
      return Buffer.of(code, 2 * count, ...table.subarray(2 * at, 2 * (at + count)));
    }
    if (code === 5) this.coils[at] = Number(request[3] === 0xff);
    else request.subarray(code === 6 ? 3 : 6).copy(this.holding, 2 * at, 0, 2 * count);
    return request.subarray(0, 5);
  }

  /** Serves Modbus TCP on 127.0.0.1, under every id. */
  listen(port: number): Promise<Server> {
    const server = createServer((socket) => {
      let rest = Buffer.alloc(0);
      socket.on("error", () => socket.destroy()).on("data", (bytes: Buffer) => {
        // transaction[2] protocol[2] length[2] id[1] request
        for (rest = Buffer.concat([rest, bytes]); rest.length >= 6;) {
          const end = 6 + rest.readUInt16BE(4);
          if (rest.length < end) return;
          const answer = this.answer(rest.subarray(7, end));
          socket.write(Buffer.of(...rest.subarray(0, 4), 0, answer.length + 1, rest[6], ...answer));
          rest = rest.subarray(end);
        }
      });
    });
    return new Promise((resolve, reject) =>
      server.on("error", reject).listen(port, "127.0.0.1", () => resolve(server))
    );
  }
}

if (import.meta.main) {
  const meter = new Meter();
  meter.input.writeFloatBE(1234.5, 0);
  meter.input.writeUInt16BE(2301, 4);
  await meter.listen(Number(Deno.args[0]));
  console.log(`The meter is at 127.0.0.1:${Deno.args[0]}`);
}
