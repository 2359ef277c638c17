"""A mail catcher: accepts email over SMTP, stores it and shows it on a web page."""
