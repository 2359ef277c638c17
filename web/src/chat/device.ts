/** What chat has to know of the reader's device. */

/** Whether Shift is at hand; where thumbs write, Enter is the only way to break a line. */
export const hasKeyboard = matchMedia("(pointer: fine)").matches;
