/** The consent checkboxes that the buyer has ticked. Nothing is stored, so none starts ticked. */
import { shallowRef } from "vue";

/** The tokens of the ticked checkboxes on the open checkout page. */
export const optInTokens = shallowRef<string[]>([]);
