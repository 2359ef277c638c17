"""Reports the refunds that an administrator must pay by bank transfer."""

from services.kit.runtime import logs
from services.kit.runtime.metrics import Counter

FAILED_REFUNDS = Counter(
    "eventonight_failed_refunds_total",
    "Refunds that the payment provider rejected or later reported as failed.",
)

log = logs.get(__name__)


def report_failed_refund(order_id: str, reason: str | None) -> None:
    """Log and count a failed refund. The metric triggers an alert for manual follow-up."""
    FAILED_REFUNDS.inc()
    log.error("refund failed", order=order_id, reason=reason)
