// @ts-check
// The three buttons with which a volunteer reports to the coordinator, and what became of each report.
"use strict";

/** @param {number} savedMs */
const formatTime = (savedMs) => new Date(savedMs).toLocaleTimeString("ru", { hour: "2-digit", minute: "2-digit" });

/** @param {() => void} onQueued @param {(error: unknown) => void} onFailure */
function startSignals(onQueued, onFailure) {
  const PENDING_MS = 5000;
  const IDLE_MS = 300000;
  const HELP_TEXTS = { waiting: "helpWaiting", delivered: "helpDelivered", seen: "helpSeen", closed: "helpClosed" };
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;

  const render = async () => {
    for (const kind of SIGNAL_KINDS) {
      const signal = await readSignal(kind);
      const line = byId(`${kind}-status`);
      const day = signal && new Date(signal.savedMs).toLocaleDateString("ru", { day: "2-digit", month: "2-digit" });
      const text = signal ? `${day} ${formatTime(signal.savedMs)} · ${say(kind === "help" ? HELP_TEXTS[signal.status] : signal.status)}` : "";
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
    const typed = /** @type {HTMLInputElement} */ (byId("station")).value.trim();
    const station = /^\d{1,9}$/.test(typed) ? Number(typed) : 0;
    const earlier = await readSignal(kind);
    // Pressing again must not move an unanswered request to the end of the coordinator's list.
    if (kind === "help" && earlier?.station === station && ["waiting", "delivered"].includes(earlier.status)) return;
    await writeValue(kind, { id: drawId(), election: (await readValue("forms")).election, savedMs: Date.now(), station, status: "waiting" });
    onQueued();
  };

  for (const kind of SIGNAL_KINDS) byId(kind).onclick = () => queue(kind).then(send, onFailure);
  addEventListener("online", send);
  document.addEventListener("visibilitychange", () => document.hidden || send());
  void send();
}
