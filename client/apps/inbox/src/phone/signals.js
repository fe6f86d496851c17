// @ts-check
// The three buttons with which a volunteer reports to the coordinator, and what became of each report.
"use strict";

/** @param {number} savedMs */
const formatTime = (savedMs) => new Date(savedMs).toLocaleTimeString("ru", { hour: "2-digit", minute: "2-digit" });

const findSignalField = () => /** @type {HTMLInputElement} */ (byId("signal-station"));

/**
 * Shows the station at which the volunteer last worked, or else their first own one.
 * @param {Forms} forms @param {number[]} ownStations
 */
async function showSignalStation(forms, ownStations) {
  const saved = await readValue("signal-station");
  chooseKeyboard(forms, findSignalField());
  findSignalField().value = saved?.election === forms.election ? saved.typed : nameStation(forms, ownStations[0]);
}

/**
 * Sets the station. What the volunteer has typed into the field is only changed by typing there again.
 * @param {string} typed @param {boolean} isOwnChoice
 */
async function saveSignalStation(typed, isOwnChoice) {
  const { election } = await readValue("forms");
  const saved = await readValue("signal-station");
  if (!isOwnChoice && saved?.election === election && saved.isOwnChoice) return;
  if (!isOwnChoice) findSignalField().value = typed;
  await writeValue("signal-station", { election, typed, isOwnChoice: isOwnChoice && typed !== "" });
}

/** Returns the station that was typed, or 0 if there is none. @param {string} typed */
async function findSignalStation(typed) {
  return findStation(await readValue("forms"), typed);
}

/** @param {() => void} onQueued @param {(error: unknown) => void} onFailure */
function startSignals(onQueued, onFailure) {
  const PENDING_MS = 5000;
  const IDLE_MS = 300000;
  const HELP_TEXTS = { waiting: "helpWaiting", delivered: "helpDelivered", seen: "helpSeen", closed: "helpClosed" };
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;

  const render = async () => {
    const forms = await readValue("forms");
    for (const kind of SIGNAL_KINDS) {
      const signal = await readSignal(kind);
      const line = byId(`${kind}-status`);
      const day = signal && new Date(signal.savedMs).toLocaleDateString("ru", { day: "2-digit", month: "2-digit" });
      const station = `${signal?.station ? say("station", { station: nameStation(forms, signal.station) }) : say("withoutStation")} · `;
      const text = signal ? `${station}${day} ${formatTime(signal.savedMs)} · ${say(kind === "help" ? HELP_TEXTS[signal.status] : signal.status)}` : "";
      if (line.textContent !== text) line.textContent = text;
      line.dataset.status = signal?.status ?? "";
    }
  };

  const send = async () => {
    const isPending = await render().then(sendSignals).finally(render).catch(onFailure);
    clearTimeout(timer);
    timer = setTimeout(send, isPending === false ? IDLE_MS : PENDING_MS);
  };

  /** @param {string} kind */
  const queue = async (kind) => {
    const station = await findSignalStation(findSignalField().value);
    const earlier = await readSignal(kind);
    // Pressing again must not move an unanswered request to the end of the coordinator's list.
    if (kind === "help" && earlier && earlier.station === station && ["waiting", "delivered"].includes(earlier.status)) return;
    await writeValue(kind, { id: drawId(), election: (await readValue("forms")).election, savedMs: Date.now(), station, status: "waiting" });
    onQueued();
  };

  for (const kind of SIGNAL_KINDS) byId(kind).onclick = () => queue(kind).then(send, onFailure);
  // After a copy is sent, the form moves on to the next station, but the volunteer is only there once they fill it in.
  const formStation = /** @type {HTMLInputElement} */ (byId("station"));
  const followForm = async () => (await findSignalStation(formStation.value)) && saveSignalStation(formStation.value, false);
  byId("copy").addEventListener("input", () => followForm().catch(onFailure));
  findSignalField().oninput = () => saveSignalStation(findSignalField().value, true).catch(onFailure);
  addEventListener("online", send);
  document.addEventListener("visibilitychange", () => document.hidden || send());
  void send();
}
