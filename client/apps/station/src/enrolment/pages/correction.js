// @ts-check
// Loads the first page again as soon as the computer has come a step nearer to the corrected election.
{
  const notice = /** @type {HTMLElement} */ (document.getElementById("correction-status"));
  const { url = "", step, next = "" } = notice.dataset;
  const timer = setInterval(async () => {
    // The request fails for a moment while the computer changes its pages.
    const status = await fetch(url).then((response) => response.json()).catch(() => null);
    if (status && status.step !== step) {
      clearInterval(timer);
      location.assign(next);
    }
  }, 1000);
}
