"""Run the payment simulator or the mail catcher."""

import argparse
import asyncio
import os
import sys
from pathlib import Path

from simulators.mail import server as mail_server
from simulators.mail.mailbox import Mailbox
from simulators.payments import server as payment_server
from simulators.payments.rate_limit import LIVE_RATE, TEST_RATE


async def serve_mail(args: argparse.Namespace) -> None:
    """Run the mail catcher."""
    mailbox = Mailbox(args.state / "mail", args.reports_url)
    app = mail_server.build(mailbox)
    await mail_server.serve(app, mailbox, bind=args.bind, port=args.port, smtp_port=args.smtp)


async def serve_payments(args: argparse.Namespace) -> None:
    """Run the payment simulator with the keys and the opening balance from the environment."""
    secret_key = os.environ.get("PAYMENTS_SECRET_KEY", "")
    webhook_secret = os.environ.get("PAYMENTS_WEBHOOK_SECRET", "")
    await payment_server.serve(
        args.state,
        bind=args.bind,
        port=args.port,
        public_url=args.public_url,
        webhook_url=args.webhook_url,
        keys=(secret_key, webhook_secret),
        opening_balance=int(os.environ.get("PAYMENTS_OPENING_BALANCE", "0")),
        rate_limit=args.rate_limit,
    )


def _parser() -> argparse.ArgumentParser:
    common = argparse.ArgumentParser(add_help=False)
    common.add_argument("--state", type=Path, required=True, help="data directory")
    common.add_argument("--bind", default="127.0.0.1", help="IP address to listen on")
    common.add_argument("--port", type=int, required=True, help="HTTP port")

    parser = argparse.ArgumentParser(prog="python -m simulators", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)

    mail = commands.add_parser("mail", parents=[common], help="run the mail catcher")
    mail.add_argument("--smtp", type=int, required=True, help="SMTP port")
    mail.add_argument("--reports-url", default="", help="endpoint for bounces and complaints")
    mail.set_defaults(handler=serve_mail)

    payments = commands.add_parser("payments", parents=[common], help="run the payment simulator")
    payments.add_argument("--public-url", required=True, help="base URL of the checkout pages")
    payments.add_argument("--webhook-url", required=True, help="endpoint for webhook events")
    payments.add_argument(
        "--rate-limit",
        type=int,
        default=TEST_RATE,
        help=f"API requests per second; Stripe allows {TEST_RATE}, and {LIVE_RATE} in live mode",
    )
    payments.set_defaults(handler=serve_payments)
    return parser


def main() -> None:
    """Run the simulator selected on the command line."""
    args = _parser().parse_args()
    try:
        asyncio.run(args.handler(args))
    except ValueError as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main()
