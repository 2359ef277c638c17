"""Building blocks shared by all managed systems: plans, inventory, ownership and Secrets."""
