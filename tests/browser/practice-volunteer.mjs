// @ts-check
// A person takes only the volunteer's role in the practice election. They send the posted protocol under the wrong
// station and with a typing error, and find the corrected copy on the public site beside the falsified one.
// practice-page.mjs says how to start it.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { until } from "./founding.mjs";
import { sendCopy } from "./inbox-phone.mjs";
import { awaitHub, folder, hub, inspectHub, openTab, play, pressButton, savePicture, start, step, stop } from "./practice-page.mjs";

await play(async () => {
  await start();
  await awaitHub("#open");
  step("the election is ready");
  assert.match(await hub.innerText(".rehearsal"), /Учебные выборы/);
  await pressButton("cause-protocol");
  await pressButton("open");
  await pressButton("close");
  assert.ok(!existsSync(join(folder, "round-1/inbox")), "the inbox starts although nobody has taken the role");

  step("the volunteer opens their personal link, before there is a protocol");
  const phone = await openTab("#take-volunteer");
  await awaitHub("#copy [data-stage=Awaited]");
  assert.equal(await hub.locator("#protocol").count(), 0);
  await pressButton("count");

  step("the volunteer saves the picture, and sends it for the wrong station with two figures swapped");
  const { picture, figures } = await savePicture();
  assert.deepEqual(figures.slice(-5), [8, 9, 5, 1, 1]);
  await phone.bringToFront();
  await sendCopy(phone, 1001, picture, [...figures.slice(0, -5), 9, 8, 5, 1, 1]);
  await phone.close();

  step("the typists correct the copy, and the site shows it beside the falsified protocol");
  await awaitHub("#copy [data-stage=Corrected]");
  await inspectHub("volunteer");
  const site = await openTab("#see-copy");
  const rows = site.locator(".beside tr.differs");
  const image = site.locator(".beside img");
  await until("the copy on the site", async () => (await image.count()) > 0 || site.reload().then(() => false));
  const compared = await rows.evaluateAll((all) => all.map((row) => [...row.querySelectorAll("td.n")].slice(-3, -1).map((cell) => cell.textContent)));
  assert.deepEqual(compared, [["8", "11"], ["9", "6"]]);
  await image.scrollIntoViewIfNeeded();
  await until("the picture", () => image.evaluate((loaded) => /** @type {HTMLImageElement} */ (loaded).naturalWidth === 1200));

  step("the coordinator has counted the copy, and the inbox stops when the person leaves the role");
  const coordinator = await openTab("#coordinator-link");
  assert.equal(await coordinator.getAttribute("#coverage", "data-confirmed"), "1");
  const inbox = new URL(coordinator.url()).origin;
  await pressButton("give-back-volunteer");
  await until("the inbox's end", () => fetch(inbox).then(() => false, () => true));
  assert.equal(await stop("SIGTERM"), 0);
});
