// @ts-check
// Puts the number of waiting tasks into the tab's title, and shows a desktop notification for each new one. It also runs
// while the tab is hidden, which is when it matters.
"use strict";
{
  const POLL_MS = 5000;
  const SEEN = "tamga-notices";
  /** A console that has been away shows only this many notifications at once. */
  const SHOWN_MAX = 3;
  const title = document.title;
  const canNotify = "Notification" in window;

  const button = document.getElementById("notify");
  button?.toggleAttribute("hidden", !canNotify || Notification.permission !== "default");
  button?.addEventListener("click", () => Notification.requestPermission().then(() => button.toggleAttribute("hidden", true)));

  /** @param {{ id: string, text: string, url: string }[]} notices */
  const announce = (notices) => {
    const seen = (localStorage.getItem(SEEN) ?? "").split("\n");
    localStorage.setItem(SEEN, notices.map(({ id }) => id).join("\n"));
    for (const { id, text, url } of notices.filter(({ id }) => !seen.includes(id)).slice(0, SHOWN_MAX)) {
      new Notification(text, { tag: id, requireInteraction: true }).addEventListener("click", () => window.open(url));
    }
  };

  const poll = async () => {
    setTimeout(poll, POLL_MS);
    const source = `/${document.documentElement.lang}/waiting`;
    const waiting = await fetch(source).then((response) => response.json()).catch(() => null);
    if (!waiting) return;
    document.title = waiting.tasks > 0 ? `(${waiting.tasks}) ${title}` : title;
    if (canNotify && Notification.permission === "granted") announce(waiting.notices);
  };

  setTimeout(poll, POLL_MS / 10);
}
