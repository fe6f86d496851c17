// @ts-check
// Draws black boxes on a copy's photographs, and replaces each photograph with the result. The boxes become pixels, so
// nothing under them can be recovered from the new file.
"use strict";
{
  /** The distance that one key press covers, as a share of the image's longer side. */
  const STEP = 0.01;
  /** A smaller drag is an accidental click. In pixels of the image. */
  const BOX_PIXELS_MIN = 6;
  /** @type {Record<string, number[]>} */
  const ARROWS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
  const save = /** @type {HTMLButtonElement} */ (byId("save"));

  /** Sets up one photograph. Resolves with a function that uploads it if it has boxes. @param {HTMLElement} section */
  const setUp = async (section) => {
    const find = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (section.querySelector(selector));
    let photo = await Pictures.draw(section.dataset.image ?? "", SIDE_MAX);
    let { width, height } = photo;
    let turns = 0;
    const canvas = Object.assign(/** @type {HTMLCanvasElement} */ (find("canvas")), { width, height });
    const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext("2d"));
    const step = Math.ceil(STEP * Math.max(width, height));
    /** The keyboard moves the last box. Sizes are negative after a drag up or left. @type {DOMRect[]} */
    const boxes = [];
    /** @type {DOMRect | undefined} */
    let dragged;

    const draw = (hasOutline = true) => {
      context.drawImage(photo, 0, 0);
      for (const box of boxes) context.fillRect(box.x, box.y, box.width, box.height);
      const last = boxes[boxes.length - 1];
      Object.assign(context, { strokeStyle: "#e0a000", lineWidth: step / 3 });
      if (last && hasOutline) context.strokeRect(last.x, last.y, last.width, last.height);
      const percent = (/** @type {number} */ pixels, /** @type {number} */ side) => Math.round((100 * pixels) / side);
      find("output").textContent = last
        ? `↔ ${percent(last.left, width)}–${percent(last.right, width)} %, ↕ ${percent(last.top, height)}–${percent(last.bottom, height)} %`
        : "";
    };
    const locate = (/** @type {PointerEvent} */ event) =>
      [(event.offsetX * width) / canvas.clientWidth, (event.offsetY * height) / canvas.clientHeight].map(Math.round);
    const undo = () => {
      boxes.pop();
      draw();
    };

    canvas.onpointerdown = (event) => {
      if (event.button !== 0 || !event.isPrimary || save.disabled) return;
      canvas.setPointerCapture(event.pointerId);
      dragged = new DOMRect(...locate(event));
      boxes.push(dragged);
    };
    canvas.onpointermove = (event) => {
      if (!dragged || !event.isPrimary) return;
      const [x, y] = locate(event);
      Object.assign(dragged, { width: x - dragged.x, height: y - dragged.y });
      draw();
    };
    canvas.onlostpointercapture = () => {
      if (dragged && Math.min(Math.abs(dragged.width), Math.abs(dragged.height)) < BOX_PIXELS_MIN) undo();
      dragged = undefined;
    };
    canvas.onkeydown = (event) => {
      const last = boxes.pop();
      if (!last) return;
      const [across, down] = ARROWS[event.key] ?? [0, 0];
      if (across || down) event.preventDefault();
      const clamp = (/** @type {number} */ value, /** @type {number} */ low, /** @type {number} */ high) =>
        Math.max(low, Math.min(high, value));
      const box = new DOMRect(last.left, last.top, last.right - last.left, last.bottom - last.top);
      if (event.shiftKey && (across || down)) {
        box.width = clamp(box.width + across * step, step, width);
        box.height = clamp(box.height + down * step, step, height);
      } else if (across || down) {
        box.x = clamp(box.x + across * step, step - box.width, width - step);
        box.y = clamp(box.y + down * step, step - box.height, height - step);
      }
      if (event.key !== "Delete") boxes.push(box);
      draw();
    };
    find(".add").onclick = () => {
      boxes.push(new DOMRect(width >> 1, height >> 1, 10 * step, 10 * step));
      draw();
      canvas.focus();
    };
    find(".undo").onclick = undo;
    find(".rotate").textContent = pictureText("rotate");
    find(".rotate").onclick = () => {
      const turned = Object.assign(document.createElement("canvas"), { width: height, height: width });
      turned.getContext("2d")?.setTransform(0, 1, -1, 0, height, 0);
      turned.getContext("2d")?.drawImage(photo, 0, 0);
      boxes.forEach((box, index) => (boxes[index] = new DOMRect(height - box.y, box.x, -box.height, box.width)));
      ({ width, height } = photo = turned);
      Object.assign(canvas, { width, height });
      turns = (turns + 1) % 4;
      draw();
    };
    draw();

    return async () => {
      if (boxes.length === 0 && turns === 0) return;
      draw(false);
      const body = await Pictures.encode(canvas, 0.85, Number(save.dataset.bytesMax));
      const response = await fetch(section.dataset.action ?? "", { method: "POST", body });
      if (!response.ok) throw response.status === 422 ? await response.text() : new Error(response.statusText);
      // If a later page fails, the next attempt must skip this one.
      boxes.length = turns = 0;
      section.hidden = true;
    };
  };

  /** @param {any} error a text from the inbox, or any other failure */
  const showError = (error) => {
    byId("mask-error").textContent = typeof error === "string" ? error : pictureText(error?.code) || (byId("mask-error").dataset.text ?? "");
  };

  Promise.all([.../** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll("section[data-image]"))].map(setUp)).then((uploads) => {
    save.disabled = false;
    save.onclick = async () => {
      save.disabled = true;
      try {
        for (const upload of uploads) await upload();
        location.assign(save.dataset.next ?? "");
      } catch (error) {
        showError(error);
        save.disabled = false;
      }
    };
  }, showError);
}
