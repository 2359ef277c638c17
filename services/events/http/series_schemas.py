"""Request and response schemas of series and scheduled publication."""

import datetime as dt
from typing import Annotated, Literal

from msgspec import Meta

from services.contracts import nights, sale_setup
from services.events.application.series import PublicSeries, Schedule
from services.events.application.series_changes import Change, Effects, NightEffect
from services.events.domain import slugs
from services.events.domain.event import Event
from services.events.domain.publication import Decision, Field
from services.events.domain.recurrence import MAX_INTERVAL, Frequency, Rule
from services.events.domain.series import DEFAULT_WEEKS_AHEAD, MAX_WEEKS_AHEAD, Series
from services.events.http import schemas
from services.events.http.schemas import EventView, NamedView
from services.kit.http.schemas import CursorPage, Date, Input, NaiveTimestamp, View, about
from services.kit.runtime.clock import local_text

EXAMPLE_EVENT = "4f0e8a52-8f43-4a0e-9d0a-5a2f6f2f3c11"
EXAMPLE_RULE = {"frequency": "weekly", "startsOn": "2030-06-07"}
WEEKS_AHEAD = about(f"How many weeks ahead a night is published, 1 to {MAX_WEEKS_AHEAD}.", 4)
FREQUENCY = about("Whether the rule counts weeks or the weekdays of a month.", "weekly")
STARTS_ON = about("First night-of date. It determines the weekday.", "2030-06-07")
INTERVAL = about(f"Weeks between the nights of a weekly rule, 1 to {MAX_INTERVAL}.", 1)
WEEK = about("For a monthly rule: 1 to 4 for the nth weekday, or -1 for the last.", 1)
UNTIL = about("Last possible night-of date. Without it, the series does not end.", "2030-12-31")


class PublicationInput(Input, frozen=True):
    """When a draft is published."""

    publish_at: Annotated[
        dt.datetime,
        Meta(tz=True),
        about("A future time before the event's start, with an offset.", "2030-05-01T10:00:00Z"),
    ]


class RuleInput(Input, frozen=True, kw_only=True):
    """The night-of dates of a series. A night that starts before 06:00 is on the following day."""

    frequency: Annotated[Frequency, FREQUENCY]
    starts_on: Annotated[dt.date, STARTS_ON]
    interval: Annotated[int, INTERVAL] = 1
    week: Annotated[int | None, WEEK] = None
    until: Annotated[dt.date | None, UNTIL] = None


class SeriesInput(Input, frozen=True, kw_only=True):
    """A new series."""

    event_id: Annotated[str, about("The first night, which the others copy.", EXAMPLE_EVENT)]
    rule: Annotated[RuleInput, about("The rule. It starts on the event's `nightOf`.", EXAMPLE_RULE)]
    weeks_ahead: Annotated[int, WEEKS_AHEAD] = DEFAULT_WEEKS_AHEAD


class SeriesChangeInput(Input, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """A change of a series. Omitted fields change nothing."""

    rule: Annotated[
        RuleInput | None,
        about("The new rule. The weeks before its start keep the old rule.", EXAMPLE_RULE),
    ] = None
    weeks_ahead: Annotated[int | None, WEEKS_AHEAD] = None
    from_event_id: Annotated[
        str | None, about("The night whose fields all later nights get.", EXAMPLE_EVENT)
    ] = None
    fields: Annotated[
        list[Field] | None,
        about("Those fields. By default, the tickets and all that differ.", ["title"]),
    ] = None
    retry: Annotated[
        bool, Meta(description="Whether to schedule failed publications again.", examples=[False])
    ] = False


class NightInput(Input, frozen=True):
    """One more night of a series."""

    date: Annotated[dt.date, about("Night-of date, within the next year.", "2030-12-31")]


class DecisionInput(Input, frozen=True):
    """The organizer's decision on a night that no longer matches its series."""

    event_id: Annotated[str, about("ID of the night.", EXAMPLE_EVENT)]
    action: Annotated[
        Literal["keep", "move"], about("Keep the night as it is, or move it to `moveTo`.", "keep")
    ]


class RuleView(View, frozen=True, kw_only=True):
    """The night-of dates of a series."""

    frequency: Annotated[Frequency, FREQUENCY]
    starts_on: Annotated[Date, STARTS_ON]
    interval: Annotated[int, INTERVAL]
    week: Annotated[int | None, WEEK] = None
    until: Annotated[Date | None, UNTIL] = None


class SeriesView(View, frozen=True, kw_only=True):
    """A series, for its organizer."""

    series_id: Annotated[str, about("ID of the series.")]
    slug: Annotated[str, about("Name in the permanent URL `/series/<slug>`. Old slugs stay valid.")]
    title: Annotated[str, about("Title of new nights.")]
    rule: Annotated[RuleView, about("The dates.")]
    start_time: Annotated[str, about("Start of new nights as `HH:MM` at the venue.")]
    weeks_ahead: Annotated[int, WEEKS_AHEAD]
    unlisted: Annotated[bool, about("Whether new nights are unlisted.")]
    is_private: Annotated[
        bool, about("Whether no night was ever listed. Only then does the URL open unlisted ones.")
    ]


class SeriesPage(CursorPage[SeriesView], frozen=True, kw_only=True):
    """A page of series."""

    items: Annotated[list[SeriesView], about("The series on this page.")]


class TimesView(View, frozen=True, kw_only=True):
    """When a night takes place."""

    date: Annotated[NaiveTimestamp, about("Start in UTC, without an offset.")]
    night_of: Annotated[Date, about("Local date. A start before 06:00 counts as the previous day.")]
    end_date: Annotated[NaiveTimestamp | None, about("End in UTC, without an offset.")] = None
    time_zone: Annotated[str | None, about("IANA time zone of the venue.")] = None


class NightView(View, frozen=True, kw_only=True):
    """An event and its place in a series."""

    event: Annotated[EventView, about("The event.")]
    is_extra: Annotated[bool, about("Whether the date was added by hand.")]
    is_preparing: Annotated[bool, about("Whether its poster or tickets are still being copied.")]
    edited: Annotated[list[Field], about("The fields that changes of the series skip.")]
    decision: Annotated[
        Decision | None, about("What a change of the series left for the organizer to decide.")
    ] = None
    move_to: Annotated[TimesView | None, about("The proposed times, for `move`.")] = None


class ScheduleView(View, frozen=True, kw_only=True):
    """A series with its upcoming nights, for its organizer."""

    series: Annotated[SeriesView, about("The series.")]
    nights: Annotated[list[NightView], about("The nights that have not ended, earliest first.")]
    later_dates: Annotated[list[Date], about("The next few dates that have no night yet.")]
    needs_confirmation: Annotated[
        bool,
        about(
            "Whether nights wait for any change of the series, because the team member who last "
            "changed it has lost that permission, or because a restore lost a change."
        ),
    ]
    has_lost_first_night: Annotated[
        bool,
        about(
            "Whether the first night was deleted or passed as a draft. The others then wait until "
            "a user publishes or schedules one of them."
        ),
    ]


class PublicSeriesView(View, frozen=True, kw_only=True):
    """The public view of a series. The title and poster are those of its next or last night."""

    series_id: Annotated[str, about("ID of the series.")]
    slug: Annotated[str, about("Name in the permanent URL `/series/<slug>`.")]
    title: Annotated[str, about("Title of the series.")]
    poster: Annotated[str, about("URL of the poster, or of the default poster.")]
    nights: Annotated[list[EventView], about("The nights that have not ended, earliest first.")]
    unlisted: Annotated[bool, about("Whether the URL is a secret that must not be indexed.")]
    organizer: Annotated[NamedView | None, about("The organization that runs the series.")] = None


class ValueChangeView(View, frozen=True, kw_only=True):
    """A price or a quantity that changes."""

    before: Annotated[float | None, about("The old value. Absent if there was no limit.")] = None
    after: Annotated[float | None, about("The new value. Absent if there is no limit.")] = None
    currency: Annotated[str | None, about("Currency of a price. Absent for a quantity.")] = None


class TicketChangeView(View, frozen=True, kw_only=True):
    """What happens to a ticket type or sale setting of a night."""

    setting: Annotated[sale_setup.Setting, about("The kind of setting.")]
    result: Annotated[
        sale_setup.Result,
        about("`kept` if the night has its own value, `blocked` if its sales forbid the change."),
    ]
    name: Annotated[str, about("Name of the ticket type. Empty for the other settings.")]
    values: Annotated[list[ValueChangeView], about("The prices and quantities that change.")]


class NightEffectView(View, frozen=True, kw_only=True):
    """What a change of a series does to one night."""

    event_id: Annotated[str, about("ID of the night.")]
    is_deleted: Annotated[bool, about("Whether the draft is deleted.")]
    changed: Annotated[list[Field], about("The fields that change, except the tickets.")]
    kept: Annotated[list[Field], about("The fields that stay because they were edited on it.")]
    tickets: Annotated[list[TicketChangeView], about("The changes of its tickets and settings.")]
    has_orders: Annotated[bool, about("Whether tickets are held or were sold.")]
    notifies_buyers: Annotated[
        bool, about("Whether its venue or entry rules change, which can let buyers withdraw.")
    ]
    times: Annotated[TimesView | None, about("Its times before the change.")] = None
    move_to: Annotated[TimesView | None, about("Its new or proposed times.")] = None
    decision: Annotated[Decision | None, about("What the organizer has to decide.")] = None
    blocked_by: Annotated[
        str | None, about("The error code with which an edit of this night would be rejected.")
    ] = None


class SeriesEffectsView(View, frozen=True, kw_only=True):
    """What a change of a series does."""

    fields: Annotated[list[Field], about("The fields that later nights get from `fromEventId`.")]
    nights: Annotated[list[NightEffectView], about("The affected nights, earliest first.")]
    new_dates: Annotated[list[Date], about("The dates for which nights are created now.")]


def rule(data: RuleInput) -> Rule:
    """Convert a rule from a request."""
    return Rule(
        frequency=data.frequency,
        starts_on=data.starts_on,
        interval=data.interval,
        week=data.week,
        until=data.until,
    )


def change(data: SeriesChangeInput) -> Change:
    """Convert a request to change a series."""
    return Change(
        rule=rule(data.rule) if data.rule else None,
        weeks_ahead=data.weeks_ahead,
        source_id=data.from_event_id,
        fields=None if data.fields is None else frozenset(data.fields),
        retries=data.retry,
    )


def series_view(series: Series) -> SeriesView:
    """Convert a series for its organizer."""
    until = series.rule.until
    return SeriesView(
        series_id=series.id,
        slug=_slug(series, series.template.title),
        title=series.template.title or "",
        rule=RuleView(
            frequency=series.rule.frequency,
            starts_on=str(series.rule.starts_on),
            interval=series.rule.interval,
            week=series.rule.week,
            until=str(until) if until else None,
        ),
        start_time=f"{series.hours.start:%H:%M}",
        weeks_ahead=series.weeks_ahead,
        unlisted=series.template.is_unlisted,
        is_private=series.is_private,
    )


def _slug(series: Series, title: str | None) -> str:
    if series.is_private:
        return series.id  # The code of a slug is too short to be a secret.
    return slugs.build(title, series.slug_code, slugs.SHORT_TITLE_PART)


def schedule_view(schedule: Schedule, media: str) -> ScheduleView:
    """Convert a schedule. `media` is the public base URL of posters."""
    return ScheduleView(
        series=series_view(schedule.series),
        nights=[
            NightView(
                event=schemas.view(night, media),
                is_extra=night.occurrence.is_extra,
                is_preparing=bool(night.occurrence.pending),
                edited=list(night.occurrence.edited),
                decision=night.decision,
                move_to=_proposal(schedule.series, night),
            )
            for night in schedule.nights
            if night.occurrence
        ],
        later_dates=[str(day) for day in schedule.later_dates],
        needs_confirmation=schedule.needs_confirmation,
        has_lost_first_night=schedule.has_lost_first_night,
    )


def public_view(public: PublicSeries, media: str) -> PublicSeriesView:
    """Convert a public series. Its template stays private, because it can be a draft's content."""
    cover = schemas.view(public.cover, media)
    return PublicSeriesView(
        series_id=public.series.id,
        slug=_slug(public.series, cover.title),
        title=cover.title or "",
        poster=cover.poster or "",
        nights=[schemas.view(night, media) for night in public.nights],
        unlisted=public.cover.is_unlisted,
        organizer=cover.organizer,
    )


def effects_view(effects: Effects) -> SeriesEffectsView:
    """Convert the effects of a change."""
    return SeriesEffectsView(
        fields=list(effects.fields),
        nights=[_effect(effects.series, effect) for effect in effects.nights if effect.is_visible],
        new_dates=[str(day) for day in effects.new_dates],
    )


def _effect(series: Series, effect: NightEffect) -> NightEffectView:
    after = effect.after
    move_to = None
    if after is not None:
        move_to = _times_of(after) if Field.TIME in effect.changed else _proposal(series, after)
    return NightEffectView(
        event_id=effect.before.id,
        is_deleted=after is None,
        changed=list(effect.changed),
        kept=list(effect.kept),
        tickets=[
            TicketChangeView(
                setting=item.setting,
                result=item.result,
                name=item.name,
                values=[
                    ValueChangeView(before=value.before, after=value.after, currency=value.currency)
                    for value in item.values
                ],
            )
            for item in effect.tickets
        ],
        has_orders=effect.has_orders,
        notifies_buyers=effect.notifies_buyers,
        times=_times_of(effect.before),
        move_to=move_to,
        decision=after.decision if after else None,
        blocked_by=effect.blocked_by,
    )


def _proposal(series: Series, night: Event) -> TimesView | None:
    if night.occurrence is None or night.decision is not Decision.MOVE:
        return None
    return _times(*series.hours.on(night.occurrence.slot), series.hours.time_zone)


def _times_of(event: Event) -> TimesView | None:
    return _times(event.date, event.end_date, event.time_zone) if event.date else None


def _times(start: dt.datetime, end: dt.datetime | None, zone: str | None) -> TimesView:
    return TimesView(
        date=local_text(start),
        night_of=str(nights.night_of(start, zone)),
        end_date=local_text(end) if end else None,
        time_zone=zone,
    )
