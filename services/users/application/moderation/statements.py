"""Generates the statement of reasons for a decision (Digital Services Act, Article 17)."""

from dataclasses import dataclass
from datetime import UTC, datetime

from services.contracts.moderation import TargetType, is_artist_id
from services.contracts.phishing import without_links
from services.users.application.moderation.models import Decision, TakenAction, Target
from services.users.application.moderation.translations import TEXTS


def time_text(moment: datetime) -> str:
    """Format a time in a way that is unambiguous in every language."""
    return f"{moment.astimezone(UTC):%Y-%m-%d %H:%M} UTC"


def contact_paragraphs(language: str, contact_email: str) -> list[str]:
    """Return the paragraph with the installation's contact address, if one is configured."""
    return [TEXTS.translate(language, "contact", email=contact_email)] if contact_email else []


@dataclass(frozen=True)
class Statement:
    """A decision with measures, as the affected user reads it."""

    target: Target
    decision: Decision
    language: str
    contact_email: str

    def subject(self) -> str:
        """Return the heading."""
        action = self.decision.ruling.action
        return self._text(f"action.{action.type}.subject" if action else "statement.subject")

    def reversal(self) -> list[str]:
        """Return the paragraphs that announce a reversal and say what it changes."""
        action = self.decision.ruling.action
        keys = (
            ["action.reversed", f"action.{action.type}.reversal"] if action else ["reversed.body"]
        )
        return [self._text(key) for key in keys]

    def introduction(self) -> str:
        """Return the paragraph that identifies the decision and the content."""
        kind = "artist" if is_artist_id(self.target.id) else self.target.type
        return self._text(
            "statement.introduction",
            time=time_text(self.decision.decided_at),
            kind=self._text(f"target.{kind}"),
            title=without_links(self.decision.title or self.target.id),
        )

    def paragraphs(self) -> list[str]:
        """Return the statement as plain text, in the order of Article 17(3)."""
        ruling = self.decision.ruling
        if ruling.action is not None:
            return self._action_paragraphs(ruling.action)
        duration = self._text("duration.indefinite")
        if ruling.ends_at is not None:
            duration = self._text("duration.until", time=time_text(ruling.ends_at))
        return [
            self.introduction(),
            *(self._text(f"{measure.scope}.{measure.type}") for measure in ruling.measures),
            duration,
            self._text("facts", facts=ruling.facts),
            self._text("source.report" if self.decision.follows_report else "source.own"),
            self._text("automation"),
            self._text(
                f"basis.{ruling.basis}",
                ground=self._text(f"ground.{ruling.ground}"),
                reference=ruling.reference or "",
            ),
            self._text("appeal"),
            self._text("redress"),
            *contact_paragraphs(self.language, self.contact_email),
        ]

    def _action_paragraphs(self, action: TakenAction) -> list[str]:
        ruling = self.decision.ruling
        # The routes accept any code as a reason, and a code means nothing to the user.
        reason_keys = (f"ground.{action.reason}", f"reason.{action.reason}", "ground.other")
        paragraphs = [
            self.introduction(),
            self._text(f"action.{action.type}.effect"),
            self._text("action.reason", reason=self._text(next(filter(TEXTS.has, reason_keys)))),
        ]
        if ruling.facts:
            paragraphs.append(self._text("facts", facts=ruling.facts))
        if ruling.reference:
            paragraphs.append(self._text("action.reference", reference=ruling.reference))
        if self.target.type is TargetType.EVENT:
            source = "source.report" if self.decision.follows_report else "source.own"
            paragraphs.append(self._text(source))
        return [
            *paragraphs,
            self._text("automation"),
            self._text("action.appeal"),
            self._text(f"action.{action.type}.reversal"),
            self._text("redress"),
            *contact_paragraphs(self.language, self.contact_email),
        ]

    def _text(self, key: str, **values: str) -> str:
        return TEXTS.translate(self.language, key, **values)
