"""A payment simulator: the subset of Stripe's API that ticketing uses, and its hosted pages."""
