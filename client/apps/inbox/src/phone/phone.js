// @ts-check
// The volunteer's page: opens the link, lists the copies with their states, and keeps trying to send them.
"use strict";
{
  const RETRY_MS_MIN = 3000;
  const RETRY_MS_MAX = 60000;
  /** How often an open page asks whether a photograph must be taken again. */
  const POLL_MS = 120000;
  /** How long removing everything waits for the inbox to end the link. */
  const FORGET_MS = 5000;
  /** Android marks the browsers inside apps with "wv", and those on iOS do not call themselves Safari. */
  const IS_INSIDE_APP = /; wv\)|FBA[NV]|Instagram|Telegram|(iPhone|iPad)(?!.*Safari)/.test(navigator.userAgent) || "TelegramWebviewProxy" in self || "TelegramWebview" in self;

  /** The token in the address, until the inbox has confirmed it. */
  let newToken = location.hash.match(/^#(\w{1,64})/)?.[1] ?? "";
  /** @type {CopyForm | undefined} */
  let form;
  let shownForms = "";
  let shownCopies = "";
  let retryMs = RETRY_MS_MIN;
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  let isSending = false;
  let isWanted = false;
  let actions = Promise.resolve();
  /** Resolves once the page's files are cached. @type {Promise<ServiceWorkerRegistration> | undefined} */
  let installed;

  /** @param {unknown} error */
  const reportFailure = (error) => {
    console.error(error);
    byId("storage-error").hidden = false;
    byId("storage-error").scrollIntoView({ block: "center" });
  };

  /** Runs an action after all earlier ones, so that "Send" waits for a photograph. @param {() => Promise<unknown>} action */
  const act = (action) => (actions = actions.then(action).then(() => undefined, reportFailure));

  /** @param {Copy} copy */
  const renderCopy = (copy) => {
    const item = create("li", { className: copy.state === "delivered" ? "done" : "todo" },
      `${say("station", { station: nameStation(form?.forms, copy.station) })} · ${formatTime(copy.savedMs)}`, create("strong", {}, say(copy.state)));
    Object.assign(item.dataset, { station: copy.station, state: copy.state });
    const reason = typeof copy.error === "string" ? say(copy.error, copy) : copy.error?.[LANGUAGE];
    if (reason) item.append(create("p", { className: "error" }, reason));
    if (copy.held === "rehearsal") item.append(create("p", { className: "error" }, say("rehearsal")));
    else if (copy.state === "delivered" && copy.pages.length > 0) item.append(create("p", { className: "hint" }, say("kept")));
    item.append(...copy.pages.map((page, index) => create("a",
      { href: photoUrl(page), download: `${copy.station}-${index + 1}.jpg` }, say("savePage", { number: index + 1 }))));
    const reopen = () => act(async () => form?.reopen(copy).then(render));
    if (copy.state === "refused") item.append(create("button", { className: "quiet", onclick: reopen }, say("correct")));
    return item;
  };

  /** @param {Link} link */
  const renderLink = async (link) => {
    /** @type {Forms} */
    const forms = await readValue("forms");
    /** @param {number[]} stations */
    const list = (stations) => stations.map((station) => nameStation(forms, station)).join(", ");
    const stations = list(link.stations);
    byId("resend").hidden = link.resend.length === 0;
    byId("resend").textContent = say("resend", { stations: list(link.resend) });
    byId("own-stations").textContent = stations && say("ownStations", { stations });
    if (shownForms === `${link.forms} ${stations}`) return;
    byId("election").textContent = forms.title[LANGUAGE];
    form = new CopyForm(forms, link.stations, act, showQueued);
    await form.load();
    await showSignalStation(forms, link.stations);
    shownForms = `${link.forms} ${stations}`;
    byId("copy").hidden = false;
    byId("signals").hidden = false;
    void installed?.then(() => (byId("ready").hidden = IS_INSIDE_APP));
  };

  /** Shows what is stored on the phone. */
  const render = async () => {
    const link = await readValue("link");
    byId("first-time").hidden = Boolean(link);
    if (IS_INSIDE_APP) Object.assign(byId("own-link"), { value: `${location.origin}/v/#${newToken || link?.token || ""}` });
    if (link) await renderLink(link);
    // A copy from the first round must not look like a delivery in the second.
    const copies = (await readCopies()).filter((copy) => copy.state !== "delivered" || copy.election === form?.forms.election);
    // Screen readers announce the list whenever it is replaced.
    const states = JSON.stringify(copies.map(({ id, state, error, status, held }) => [id, state, error, status, held]));
    if (states !== shownCopies) show("copies", copies.map(renderCopy).reverse());
    shownCopies = states;
    byId("queue").hidden = copies.length === 0;
    byId("waiting").hidden = !copies.some((copy) => copy.state === "waiting");
  };

  const sendInBackground = () => {
    // Neither feature exists in every browser, and the page works without them.
    navigator.storage?.persist?.().catch(() => undefined);
    installed?.then((registration) => /** @type {any} */ (registration).sync.register("send")).catch(() => undefined);
  };

  const showQueued = async () => {
    byId("storage-error").hidden = true;
    await render();
    byId("queue").focus();
    sendInBackground();
    sendNow();
  };

  /** @param {LinkState} state */
  const showProgress = async (state) => {
    if (newToken && state === "active") {
      newToken = "";
      // Keep the token out of screenshots and shared addresses, unless the link must be moved to a better browser.
      if (!IS_INSIDE_APP) void installed?.then(() => history.replaceState(null, "", location.pathname));
    }
    await act(render);
    document.body.dataset.link = state;
  };

  const send = async () => {
    clearTimeout(timer);
    isSending = true;
    isWanted = false;
    byId("retry").hidden = true;
    byId("sending").hidden = false;
    await sendQueue(newToken, showProgress).catch(reportFailure);
    if (newToken && document.body.dataset.link === "revoked") {
      // An old or mistyped link must not hold up the copies if the stored link is valid.
      await sendQueue("", async (state) => (state === "active" ? showProgress(state) : undefined)).catch(reportFailure);
    }
    isSending = false;
    byId("retry").hidden = false;
    byId("sending").hidden = true;
    const isBehind = !byId("waiting").hidden || document.body.dataset.link === "unreachable";
    // The random part spreads out the phones that return after an outage.
    timer = setTimeout(send, isWanted ? 0 : isBehind ? retryMs * (0.5 + Math.random()) : POLL_MS);
    retryMs = Math.min(2 * retryMs, RETRY_MS_MAX);
  };

  const sendNow = () => {
    retryMs = RETRY_MS_MIN;
    isWanted = true;
    if (!isSending) void send();
  };

  const forget = async () => {
    const copies = await readCopies();
    const warning = copies.some((copy) => copy.state !== "delivered") ? "forgetUnsent" : copies.some((copy) => copy.held === "stored") ? "forgetKept" : "";
    if (!confirm(`${say("forget")} ${say(warning)}`)) return;
    const token = (await readValue("link"))?.token ?? newToken;
    const ending = callInbox("forget", token, new Blob()).then(({ status, answer }) => answer && [200, 401].includes(status));
    const isEnded = await Promise.race([ending, new Promise((resolve) => setTimeout(resolve, FORGET_MS))]);
    await (await navigator.serviceWorker?.getRegistration())?.unregister();
    for (const name of (await self.caches?.keys()) ?? []) await caches.delete(name);
    await transact("readwrite", (values, copies) => {
      values.clear();
      return copies.clear();
    });
    document.body.hidden = true;
    if (token && !isEnded) alert(say("forgetOffline"));
    location.replace("about:blank");
  };

  const start = async () => {
    const language = await readValue("language");
    if (location.pathname !== "/v/") await writeValue("language", LANGUAGE);
    else if (language && language !== LANGUAGE) return location.replace(`/v/${language}${location.hash}`);
    if (navigator.serviceWorker) {
      installed = navigator.serviceWorker.ready;
      const install = () => navigator.serviceWorker.register("/v/worker.js").catch(() => undefined);
      // The first attempt fails if the connection breaks during it.
      const installer = setInterval(install, RETRY_MS_MAX / 4);
      void installed.then(() => clearInterval(installer));
      void install();
    }
    await render();
    addEventListener("online", sendNow);
    document.addEventListener("visibilitychange", () => document.hidden || sendNow());
    byId("retry").onclick = sendNow;
    startSignals(sendInBackground, reportFailure);
    sendNow();
  };

  byId("unsupported").hidden = Boolean(self.indexedDB && Blob.prototype.hasOwnProperty("arrayBuffer"));
  byId("messenger").hidden = !IS_INSIDE_APP;
  byId("own-link").onfocus = ({ target }) => /** @type {HTMLInputElement} */ (target).select();
  byId("forget").onclick = () => act(forget);
  for (const other of document.querySelectorAll("nav a")) {
    other.addEventListener("click", () => Object.assign(other, { hash: location.hash }));
  }
  // Opening another link in the same tab does not load the page again.
  addEventListener("hashchange", () => /^#\w{32}/.test(location.hash) && location.reload());
  void act(start);
}
