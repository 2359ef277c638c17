# The readiness probe and preStop hook of a RabbitMQ pod (ADR 72), and the change of its cookie.
#
# usage: bash rabbitmq.sh ready          fails until the node's quorum queues have caught up
#        bash rabbitmq.sh stop SECONDS   waits until every queue has a majority without this node
#        bash rabbitmq.sh cookie         switches the running node to the Erlang cookie on stdin
set -eu

# Each CLI call starts an Erlang VM, so this file caches success until the node stops listening.
caught_up=$HOME/caught-up

# Lists the local queue members that are more than 100 Raft entries behind their leader. A queue
# without a leader or without a running local member cannot catch up, so it does not count.
lagging_queues='
    Peers = rabbit_nodes:list_running() -- [node()],
    [Name || Queue <- rabbit_amqqueue:list_local_quorum_queues(),
             {Name, _} <- [amqqueue:get_pid(Queue)],
             Peer <- Peers,
             #{state := leader, commit_index := Committed} <- [ra:key_metrics({Name, Peer})],
             #{last_written_index := Written} <- [ra:key_metrics({Name, node()})],
             Committed - Written > 100].'

is_listening() { (: <>"/dev/tcp/127.0.0.1/${RABBITMQ_NODE_PORT:-5672}"); }

case $1 in
ready)
    is_listening || { rm -f "$caught_up"; exit 1; }
    [[ ! -e $caught_up ]] || exit 0
    lagging=$(rabbitmqctl eval "$lagging_queues")
    [[ $lagging == '[]' ]] || { echo "queues are catching up: $lagging"; exit 1; }
    touch "$caught_up"
    ;;
stop)
    is_listening || exit 0
    # The command returns immediately in a cluster of one node.
    timeout "$2" rabbitmq-upgrade await_online_quorum_plus_one --timeout "$2"
    ;;
cookie)
    # Erlang checks the cookie only when nodes connect, so the cluster stays connected. The node
    # also moves the file, because an interruption between the two steps would lock out rabbitmqctl.
    umask 077
    cat >"$HOME/next-cookie"
    [[ -s $HOME/next-cookie ]] || { echo 'expected the cookie on stdin'; exit 1; }
    rabbitmqctl eval "
        {ok, Cookie} = file:read_file(\"$HOME/next-cookie\"),
        true = erlang:set_cookie(binary_to_atom(string:trim(Cookie))),
        ok = file:rename(\"$HOME/next-cookie\", \"$HOME/.erlang.cookie\")."
    ;;
esac
