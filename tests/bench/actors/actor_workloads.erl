%% The workloads of actor_workloads.cpp for Erlang. run.mjs starts them.
-module(actor_workloads).
-export([main/1, worker/0, cpu_us/0]).

-define(WINDOW, 1000).
-define(POOL_SIZE, 8).

now_us() -> erlang:monotonic_time(nanosecond) / 1000.
cpu_us() -> 1000 * element(1, statistics(runtime)).

%% Erlang has no clock of a process's CPU time, so work is a calibrated number of steps.
count_down(0) -> ok;
count_down(Steps) -> count_down(Steps - 1).
calibrate() -> 20000000 / lists:min([element(1, timer:tc(fun() -> count_down(20000000) end)) || _ <- [1, 2, 3]]).

worker() ->
    receive
        {number, Sender, Number} -> Sender ! Number;
        {work, Sender, Steps} -> count_down(Steps), Sender ! {done, self()};
        <<_/binary>> -> ok
    end,
    worker().

repeat(0, _) -> ok;
repeat(Count, Step) -> Step(), repeat(Count - 1, Step).
ask(Partner) -> Partner ! {number, self(), 1}, receive 1 -> ok end.

pass_on(Next, Timer) ->
    receive 1 -> Timer ! finished; Rest -> Next ! Rest - 1, pass_on(Next, Timer) end.

run(round_trips, Count, Partner, _) -> repeat(Count, fun() -> ask(Partner) end);
run(stream, Count, Partner, _) ->
    Send = fun() -> Partner ! binary:copy(<<".">>, 64) end,
    repeat(Count div ?WINDOW, fun() -> repeat(?WINDOW, Send), ask(Partner) end);
run(ring, Count, _, _) ->
    Timer = self(),
    Last = spawn(fun() -> receive {first, Next} -> pass_on(Next, Timer) end end),
    First = lists:foldl(fun(_, Next) -> spawn(fun() -> pass_on(Next, Timer) end) end, Last, lists:seq(2, 100)),
    Last ! {first, First},
    First ! Count,
    receive finished -> ok end;
run(spawns, Count, _, _) ->
    Parent = self(),
    repeat(Count div ?WINDOW, fun() ->
        repeat(?WINDOW, fun() -> spawn(fun() -> Parent ! ended end) end),
        repeat(?WINDOW, fun() -> receive ended -> ok end end)
    end);
run(pool, Count, _, StepsPerUs) ->
    Job = {work, self(), round(250 * StepsPerUs)},
    repeat(?POOL_SIZE, fun() -> spawn(fun worker/0) ! Job end),
    repeat(Count - ?POOL_SIZE, fun() -> receive {done, Worker} -> Worker ! Job end end),
    repeat(?POOL_SIZE, fun() -> receive {done, _} -> ok end end);
run(backlog, _, Partner, StepsPerUs) ->
    Overloaded = spawn(fun worker/0),
    Job = {work, spawn(fun() -> ok end), round(1000 * StepsPerUs)},
    repeat(2000, fun() -> Overloaded ! Job end),
    Lateness = fun() ->
        DueUs = now_us() + 100000,
        erlang:send_after(100, Partner, {number, self(), 1}),
        receive 1 -> now_us() - DueUs end
    end,
    {longest_us, lists:max([Lateness() || _ <- lists:seq(1, 5)])}.

measure(Workload, Count, Nodes) ->
    Partner = spawn(hd(Nodes), ?MODULE, worker, []),
    StepsPerUs = calibrate(),
    ReadCpuUs = fun() -> lists:sum([erpc:call(Node, ?MODULE, cpu_us, []) || Node <- Nodes]) end,
    CpuBeforeUs = ReadCpuUs(),
    BeganUs = now_us(),
    ClockUs = case run(Workload, Count, Partner, StepsPerUs) of
        {longest_us, LongestUs} -> LongestUs;
        ok -> now_us() - BeganUs
    end,
    io:format("{\"clock_us\":~f,\"cpu_us\":~f}~n", [ClockUs / Count, (ReadCpuUs() - CpuBeforeUs) / Count]),
    halt().

-spec main([string()]) -> ok.
main(["far"]) -> io:format("listening~n");
main(["round-trip"]) -> measure(round_trips, 500000, [node()]);
main(["stream"]) -> measure(stream, 1000000, [node()]);
main(["ring"]) -> measure(ring, 1000000, [node()]);
main(["spawn"]) -> measure(spawns, 200000, [node()]);
main(["pool"]) -> measure(pool, 6000, [node()]);
main(["backlog"]) -> measure(backlog, 1, [node()]);
main(["remote-round-trip"]) -> measure(round_trips, 10000, ['far@127.0.0.1', node()]);
main(["remote-stream"]) -> measure(stream, 200000, ['far@127.0.0.1', node()]).
