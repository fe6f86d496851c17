// Keeps the status of the request current, and moves on once the commission has registered the keys.
const notice = document.getElementById("status");
setInterval(async () => {
  try {
    const { step, text, has_problem: hasProblem } = await (await fetch(notice.dataset.url)).json();
    if (step !== notice.dataset.step) {
      notice.dataset.step = step;
      location.assign(notice.dataset.next);
    } else if (text !== notice.textContent) {
      notice.textContent = text;
      notice.classList.toggle("bad", hasProblem);
    }
  } catch {
    // The program has stopped. It opens a new tab when it starts again.
  }
}, 1000);
