"""Creates the demo's follows, likes, page views, conversations and reviews."""

from services.seed.api import Api, Session
from services.seed.conversations import Conversation
from services.seed.demo_accounts import MEMBERS, DemoAccount
from services.seed.events import DemoEvent, Review

VIEWS_PER_ORDER = 7


async def follow(api: Api, account: DemoAccount, sessions: dict[str, Session]) -> None:
    """Follow a member's favourite organizations and friends."""
    member = sessions[account.username]
    path = f"interactions/users/{member.id}/following"
    for username in account.follows:
        followed_id = sessions[username].id
        response = await api.post_when_replicated(path, member, json={"followedId": followed_id})
        if response.is_success:
            api.journal.add("follow", followed_id, user_id=member.id)


async def show_activity(api: Api, member: Session) -> None:
    """Make a member's likes and attendance public."""
    privacy = {"hidesLikes": False, "hidesAttendance": False, "showsFutureAttendance": True}
    path = f"interactions/users/{member.id}/privacy"
    await api.call("PUT", path, json=privacy, headers=member.headers, expected={200})


async def like(api: Api, event: DemoEvent, event_id: str, sessions: dict[str, Session]) -> None:
    """Like an event as each member whose interests match its tags."""
    path = f"interactions/events/{event_id}/likes"
    for account in MEMBERS:
        if set(account.interests) & set(event.tags):
            member = sessions[account.username]
            if (await api.post_when_replicated(path, member)).is_success:
                api.journal.add("like", event_id, user_id=member.id)


async def view_page(api: Api, event: DemoEvent, event_id: str) -> None:
    """Report page views of an event in proportion to its orders."""
    path = f"interactions/events/{event_id}/views"
    for visitor in range(event.orders * VIEWS_PER_ORDER):
        headers = {"User-Agent": f"Mozilla/5.0 (demo visitor {visitor})"}
        await api.call("POST", path, headers=headers, expected={204, 404})


async def chat(api: Api, conversation: Conversation, sessions: dict[str, Session]) -> None:
    """Send a conversation's messages, with idempotency keys to prevent duplicates."""
    writers = sessions[conversation.member], sessions[conversation.organization]
    path = f"chat/users/{writers[0].id}/conversations"
    body = {"recipientId": writers[1].id}
    for number, line in enumerate(conversation.lines):
        writer = writers[number % 2]
        key = f"demo {conversation.member} {conversation.organization} {number}"
        response = await api.post_when_replicated(
            path,
            Session(writer.id, writer.headers | {"Idempotency-Key": key}),
            retry_on={400},
            json={**body, "content": line},
        )
        message = response.json()
        body = {}
        other = writers[(number + 1) % 2]
        path = f"chat/users/{other.id}/conversations/{message['conversationId']}/messages"
        if number + 1 < len(conversation.lines):  # Mark the message as read before replying.
            query = {"limit": 1, "before": message["number"] + 1}
            await api.call("GET", path, headers=other.headers, params=query, expected={200})


async def post_review(
    api: Api, review: Review, event_id: str, member: Session, organizer: Session
) -> bool:
    """Post a review once the event has ended. Return False if the member has no ticket."""
    path = f"ticketing/users/{member.id}/tickets?eventId={event_id}"
    tickets = await api.call("GET", path, headers=member.headers, expected={200})
    if not any(
        ticket["status"]["value"] in {"ACTIVE", "USED"} for ticket in tickets.json()["items"]
    ):
        return False
    path = f"interactions/events/{event_id}/reviews"
    body = {"rating": review.rating, "title": review.title, "comment": review.comment}
    review_path = f"interactions/users/{member.id}/reviews/{event_id}"
    stored = await api.call("GET", review_path, expected={200, 404})
    if not stored.is_success:
        body["userId"] = member.id
        await api.post_when_replicated(path, member, retry_on={400, 404}, json=body)
    if review.reply and not stored.json().get("reply"):
        path = f"{path}/{member.id}/reply"
        headers = organizer.headers
        await api.call("PUT", path, json={"text": review.reply}, headers=headers, expected={200})
    if not stored.is_success:
        api.journal.add("review", event_id, user_id=member.id, rating=review.rating)
    return True
