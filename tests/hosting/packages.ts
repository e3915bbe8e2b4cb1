/**
 * Twenty of the npm packages that servers use most, chosen before any was tried. Each row has a name, a version, an import clause,
 * and the body of a function that does a small job. A job may write to `folder`, and use `port`.
 */
// deno-fmt-ignore
export const PACKAGES: readonly (readonly [string, string, string, string])[] = [
  ["express", "4.21.2", "express", `
    const app = express().get("/:name", (request, response) => response.json(request.params));
    const server = app.listen(port, "127.0.0.1");
    await once(server, "listening");
    return await ask("/ada").finally(() => new Promise((done) => server.close(done)));`],
  ["fastify", "5.2.1", "fastify", `
    const app = fastify().get("/:name", (request) => request.params);
    await app.listen({ port, host: "127.0.0.1" });
    return await ask("/ada").finally(() => app.close());`],
  ["ws", "8.18.0", "{ WebSocket, WebSocketServer }", `
    const server = new WebSocketServer({ port, host: "127.0.0.1" });
    server.on("connection", (socket) => socket.send("hello"));
    await once(server, "listening");
    const client = new WebSocket("ws://127.0.0.1:" + port);
    const [message] = await once(client, "message");
    client.close();
    await new Promise((done) => server.close(done));
    return String(message);`],
  ["axios", "1.7.9", "axios", `
    await using _server = await answering(() => 'HTTP/1.1 200 OK\\r\\nconnection: close\\r\\ncontent-length: 7\\r\\n\\r\\n{"a":1}');
    return (await axios.get("http://127.0.0.1:" + port, { proxy: false })).data;`],
  ["winston", "3.14.2", "winston", `
    const file = new winston.transports.File({ filename: folder + "/winston.log" });
    winston.createLogger({ transports: [file] }).info("started", { a: 1 });
    return await written("winston.log");`],
  ["pino", "9.6.0", "pino", `
    const transport = pino.transport({ target: "pino/file", options: { destination: folder + "/pino.log" } });
    pino({ timestamp: false }, transport).info("started");
    return { ...JSON.parse(await written("pino.log")), pid: 0 };`],
  ["debug", "4.4.0", "debug", `debug.enable("a:*"); return [debug("a:b").enabled, debug("c").enabled];`],
  ["dotenv", "16.4.7", "dotenv", `
    await Deno.writeTextFile(folder + "/.env", "CITY=Oslo");
    dotenv.config();
    return process.env.CITY;`],
  ["lodash", "4.17.21", "lodash", `return lodash.groupBy([1.2, 1.5, 2.1], Math.floor);`],
  ["zod", "3.24.1", "{ z }", `return z.object({ a: z.number() }).safeParse({ a: "1" }).error.issues;`],
  ["ajv", "8.17.1", "Ajv", `const check = new Ajv().compile({ type: "integer" }); return [check(1), check(1.5)];`],
  ["uuid", "11.0.5", "* as uuid", `return [uuid.v5("a", uuid.v5.DNS), uuid.version(uuid.v4())];`],
  ["dayjs", "1.11.13", "dayjs", `return dayjs("2024-01-31").add(1, "month").format("D MMMM YYYY");`],
  ["js-yaml", "4.1.0", "yaml", `return yaml.dump(yaml.load("a: [1, b]"));`],
  ["jsonwebtoken", "9.0.2", "jwt", `const token = jwt.sign({ iat: 1 }, "key"); return [token, jwt.verify(token, "key")];`],
  ["bcrypt", "6.0.0", "bcrypt", `return await bcrypt.hash("sesame", "$2b$04$abcdefghijklmnopqrstuu");`],
  ["pg", "8.13.1", "pg", `
    // A stand-in for PostgreSQL, which accepts any login and command.
    await using _server = await answering((bytes) => String(bytes).startsWith("X") ? "" :
      (bytes[0] === 0 ? "R\\0\\0\\0\\x08\\0\\0\\0\\0" : "C\\0\\0\\0\\x0dUPDATE 3\\0") + "Z\\0\\0\\0\\x05I");
    const client = new pg.Client({ host: "127.0.0.1", port, user: "ada" });
    await client.connect();
    return (await client.query("UPDATE t SET a = 1").finally(() => client.end())).rowCount;`],
  ["ioredis", "5.4.2", "{ Redis }", `
    await using _server = await answering(() => "+PONG\\r\\n");
    const redis = new Redis({ host: "127.0.0.1", port, enableReadyCheck: false });
    return await redis.ping().finally(() => redis.disconnect());`],
  ["nodemailer", "6.9.16", "nodemailer", `
    await using _server = await answering((bytes) => {
      const text = String(bytes);
      if (text === "DATA\\r\\n") return "354 go on\\r\\n";
      return /^(EHLO|MAIL|RCPT|QUIT)|(^|\\n)\\.\\r\\n$/.test(text) ? "250 ok\\r\\n" : "";
    }, "220 ready\\r\\n");
    const mail = { from: "ada@example.org", to: "bob@example.org", text: "hello" };
    return (await nodemailer.createTransport({ host: "127.0.0.1", port }).sendMail(mail)).accepted;`],
  ["sharp", "0.33.5", "sharp", `
    const create = { width: 8, height: 8, channels: 3, background: "red" };
    return (await sharp({ create }).resize(2).png().toBuffer()).toString("hex");`],
];
