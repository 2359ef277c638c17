"""The users service: accounts, profiles and sign-in."""
