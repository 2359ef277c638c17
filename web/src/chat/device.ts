/** Input device detection for the chat. */

/** Whether a physical keyboard is likely. Without one, Enter adds a line instead of sending. */
export const hasKeyboard = matchMedia("(pointer: fine)").matches;
