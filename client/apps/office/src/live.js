// @ts-check
// Keeps a page up to date, also in a hidden tab, and raises a notification when its title says that the user must act.
"use strict";
{
  const REFRESH_MS = 2000;
  const notify = document.getElementById("notify");
  const canNotify = "Notification" in window;
  notify?.toggleAttribute("hidden", !canNotify || Notification.permission !== "default");
  notify?.addEventListener("click", () => Notification.requestPermission().then(() => notify.remove()));

  /** Replaces the parts that have changed, and leaves the others as the user has filled them in. @param {Element} shown @param {Element} fresh */
  const update = (shown, fresh) => {
    const parts = [...fresh.children].map((part) => {
      const same = document.getElementById(part.id);
      return same?.dataset.version === part.getAttribute("data-version") ? same : part;
    });
    for (const part of [...shown.children]) if (!parts.includes(part)) part.remove();
    parts.forEach((part, index) => { if (shown.children[index] !== part) shown.insertBefore(part, shown.children[index] ?? null); });
  };

  const refresh = async () => {
    const text = await fetch(location.pathname).then((response) => (response.ok ? response.text() : null), () => null);
    document.getElementById("stopped")?.toggleAttribute("hidden", text !== null);
    const page = new DOMParser().parseFromString(text ?? "", "text/html");
    const shown = document.getElementById("parts");
    const fresh = page.getElementById("parts");
    if (shown && fresh) {
      update(shown, fresh);
      const isNews = page.title !== document.title && page.title.startsWith("●");
      if (isNews && canNotify && Notification.permission === "granted") new Notification("Tamga", { body: page.title.slice(2) });
      document.title = page.title;
    }
    setTimeout(refresh, REFRESH_MS);
  };
  setTimeout(refresh, REFRESH_MS / 2);
}
