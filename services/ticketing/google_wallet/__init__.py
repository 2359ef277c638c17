"""Saves tickets to Google Wallet, and keeps the saved passes up to date."""
