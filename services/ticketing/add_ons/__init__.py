"""Add-ons: what an event offers besides admission, and its redemption at a door device."""
