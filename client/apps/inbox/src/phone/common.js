// @ts-check
// Helpers for the volunteer's page and the masking tool.
"use strict";

/** The longer side of a page, in pixels. It gives an A4 sheet 170 dots per inch, and a file of about 400 KB. */
const SIDE_MAX = 2000;

/** Returns the text for one of the picture script's codes, if it is one. @param {unknown} code */
const pictureText = (code) => document.querySelector(`[data-picture="${code}"]`)?.textContent ?? "";

/** Returns the element with this id, which must exist. @template {HTMLElement} [T=HTMLElement] @param {string} id */
function byId(id) {
  return /** @type {T} */ (document.getElementById(id));
}
