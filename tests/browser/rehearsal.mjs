// @ts-check
// A rehearsal of three organisations with real programs, founded as docs/guides/founding.md says, and a polling station in it that can open.
// Its line can be cut, its power too, and a node can be killed. Everything ends with this process.
import { writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { found } from "./founding.mjs";

const KEYS = ["--registry-key", "registry.hex", "--commission-key", "commission.hex"];
const MEMBERS = ["chair", "secretary", "member"];

/** @param {string} title @param {string[]} names */
const constituency = (title, names) => `[[constituency]]
number = ${title}
seats = 2
title = { ky = "№ ${title}", ru = "№ ${title}", en = "No ${title}" }
candidate = [${names.map((name, place) => `{ position = ${place + 1}, name = { ky = "${name}", ru = "${name}" }, sex = "${place === 1 ? "woman" : "man"}" }`).join(", ")}]
`;

/** Yesterday's election: counts may be shown already. */
const definition = () => {
  const day = new Date(Date.now() - 18 * 3600000).toISOString().slice(0, 10);
  return `forms = ["kg-2025-rehearsal"]
rehearsal = true
origin = "rehearsal.unit.example"
title = { ky = "Машыгуу: бирдик", ru = "Учения: единица", en = "Rehearsal: a unit" }
day = ${day}
utc_offset = "+06:00"
opens = "08:00"
closes = "20:00"
official_hours = ["12:00"]
embargo = ${day}T20:00:00+06:00
[decree]
number = "example"
date = "2026-01-01"
text = "A decision that exists in this example only."
[rules]
version = 6
member_quorum = ${MEMBERS.length}
seats = ${MEMBERS.length}
same_sex_max = 1
ballot_design = "example"
cell_papers_min = 3
attestation_validity_s = 600
offline_identifications_max = 100
checkpoint_interval_ms = 250
retention_months = 6
${constituency("1", ["Асанов Азамат", "Бекова Айгүл", "Саматов Нурлан"])}
${constituency("2", ["Исаков Данияр", "Осмонова Бермет", "Усенов Бек"])}
[[stations]]
numbers = "1-2"
kind = "ordinary"
constituency = 1
title = "УИК № {number}"
scanner = false
[[stations]]
number = 3
kind = "ordinary"
constituency = 2
title = "УИК № 3"
`;
};

/** A synthetic personal number: no real one begins with a 9. @param {number} station @param {number} voter */
export const pin = (station, voter) => String(90000000000000 + station * 1000000 + voter);

/** @param {string} tamga @param {string} tamgaNode */
export async function rehearsal(tamga, tamgaNode) {
  const { folder, id, url, commission, recordKeys, ports, nodes, run, serving, kill, startNode, appointHolders } = await found(tamga, tamgaNode, definition());
  await run(tamga, "key", "new", "--clear", "--class", "member", "--station", "1", "--out", ...MEMBERS);
  await run(tamga, "key", "new", "--clear", "--class", "registry", "--out", "registry");
  await run(tamga, "key", "new", "--clear", "--class", "device", "--station", "1", "--unit", "1", "--out", "device");
  const spareKey = JSON.parse(await run(tamga, "--json", "key", "new", "--clear", "--class", "device", "--station", "1", "--unit", "1", "--out", "spare")).key;
  const requests = [...MEMBERS, "registry", "device", "spare"].map((name) => `${name}.request`);
  await run(tamga, "record", "draft", "keys", url, ...requests, "--by", "cec", "--by", "university", "--out", "keys.cbor", "--submit-with", ...recordKeys.slice(0, 2));
  const voters = [1, 2, 3].flatMap((station) => [...Array(20).keys()].map((voter) => ({ station, voter })));
  writeFileSync(join(folder, "voters.csv"), ["pin,station", ...voters.map(({ station, voter }) => `${pin(station, voter)},${station}`), ""].join("\n"));
  writeFileSync(join(folder, "names.csv"), ["pin,name", ...voters.map(({ station, voter }) => `${pin(station, voter)},Voter ${voter}`), ""].join("\n"));
  await run(tamga, "roll", "import", "voters.csv", "--definition", "founding/election", "--new-keys", ...KEYS, "--out", "roll.tamga");
  await run(tamga, "roll", "submit", "roll.tamga", url, "--key", "registry/record.key", "--records", "roll.records");
  await appointHolders();
  await run(tamga, "record", "draft", "seal", "roll", url, "--out", "roll.cbor", "--yes", "--submit-with", commission);

  // The station reaches everything through proxies, so that its connection can be cut.
  let there = true;
  /** Ports that refuse new connections. @type {Set<string>} */
  const blocked = new Set();
  /** New connections wait for this. @type {Promise<unknown>} */
  let held = Promise.resolve();
  /** @type {Set<import("node:net").Socket>} */
  const streams = new Set();
  /** @param {string} to @returns {Promise<number>} */
  const door = (to) => new Promise((resolve) => {
    const server = createServer(async (caller) => {
      caller.on("error", () => caller.destroy());
      await held;
      const called = there && !blocked.has(to) ? connect(Number(to), "127.0.0.1") : undefined;
      if (!called) { caller.destroy(); return; }
      for (const [one, other] of [[caller, called], [called, caller]]) {
        streams.add(one);
        one.on("error", () => other.destroy()).on("close", () => { streams.delete(one); other.destroy(); }).pipe(other);
      }
    });
    server.unref().listen(0, "127.0.0.1", () => {
      const place = server.address();
      resolve(typeof place === "object" && place ? place.port : 0);
    });
  });

  // As docs/guides/station.md says: the pin is the station's only source of node addresses.
  const publicPorts = ["1", "2", "3"].map((node) => ports.get(`800${node}`) ?? "");
  const doors = await Promise.all(publicPorts.map(door));
  await run(tamga, "trust", "add", "kg", id, ...doors.map((port) => `https://127.0.0.1:${port}`));
  for (const [name, folder] of [["device", "station-1"], ["spare", "spare-1"]]) {
    await run(tamga, "station", "card", "--folder", folder, "--key", `${name}/record.key`, "--station", "1", "--out", `${name}.card`);
  }
  const signs = [...KEYS, "--key", "registry/record.key"];
  await run(tamga, "registry", "pack", "voters.csv", "--names", "names.csv", "--card", "device.card", ...signs, "--out", "station-1.pack");
  const cards = ["--card", "device.card", "--card", "spare.card"];
  const registry = await serving("registry", "serve", "roll.tamga", "kg", ...signs, ...cards, "--folder", "registry-tls", "--require-signatures");

  const [address, key] = registry.said.registry.split("#");
  const reaches = [
    "--site", url, "--registry", `127.0.0.1:${await door(address.split(":")[1])}#${key}`,
    ...MEMBERS.flatMap((name) => ["--member", `${name}=${name}/record.key`]),
  ];
  /** @param {string} folder @param {string} device */
  const machine = (folder, device) => ["station", "run", "kg", "--folder", folder, "--key", `${device}/record.key`, "--station", "1", ...reaches];
  const words = [...machine("station-1", "device"), "--pack", "station-1.pack", "--require-signed-pack"];
  let station = await serving(...words);

  return {
    /** Where the browser finds the station. @type {string} */
    address: station.said.address,
    /** A node's site. */
    url,
    /** Another machine of the same unit, with an empty folder. @returns {Promise<string>} */
    spare: async () => (await serving(...machine("spare-1", "spare"))).said.address,
    /** Kills the first node of the pin. */
    killNode: () => kill(nodes[0]),
    startNode: () => startNode(0),
    /** Makes new connections wait until the returned function is called. @returns {() => void} */
    hold() {
      let release = () => {};
      held = new Promise((resolve) => { release = () => resolve(undefined); });
      return release;
    },
    /** The commission revokes the spare machine's key through the pin, whose first node it cannot reach. */
    async revokeSpare() {
      blocked.add(publicPorts[0]);
      for (const stream of streams) if (stream.remotePort === Number(publicPorts[0])) stream.destroy();
      await run(tamga, "record", "draft", "governance", "revoke", "kg", "--key", spareKey, "--reason", "compromised", "--by", "cec", "--out", "revoke.cbor", "--yes", "--submit-with", commission);
      blocked.clear();
    },
    /** @param {boolean} mended */
    line(mended) {
      there = mended;
      if (!mended) for (const stream of streams) stream.destroy();
    },
    /** The station's power is cut, and comes back. @returns {Promise<string>} */
    async power() {
      await kill(station.child);
      station = await serving(...words);
      return station.said.address;
    },
  };
}
