// The workloads of actor_workloads.cpp for Apache Pekko. run.mjs starts them, with the same arguments: WORKLOAD [PORT].
// A workload runs three times, and only the last counts, so that the JIT compiler has done its work.
import com.typesafe.config.ConfigFactory;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.Props;
import org.apache.pekko.actor.UntypedAbstractActor;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.sharding.ClusterSharding;
import org.apache.pekko.cluster.sharding.ClusterShardingSettings;
import org.apache.pekko.cluster.sharding.ShardRegion;
import org.apache.pekko.pattern.Patterns;

final class Workloads {
  private static final int WINDOW = 1000;
  private static final int CALLER_COUNT = 64;
  private static final int ROUND_COUNT = 3;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Returns a number, drops a text, and answers anything else with the CPU time of its process. */
  static final class Worker extends UntypedAbstractActor {
    @Override
    public void onReceive(Object message) {
      if (message instanceof String) return;
      getSender().tell(message instanceof Integer ? message : (Object) cpuNanoseconds(), getSelf());
    }
  }

  static final class Counter extends UntypedAbstractActor {
    private int sum;

    @Override
    public void onReceive(Object key) {
      getSender().tell(++sum, getSelf());
    }
  }

  static final class Child extends AbstractActor {
    @Override
    public void preStart() {
      getContext().getParent().tell(0, getSelf());
      getContext().stop(getSelf());
    }

    @Override
    public Receive createReceive() {
      return emptyBehavior();
    }
  }

  /** What an actor does with the number of operations that are done. */
  interface Step {
    void run(AbstractActor.ActorContext self, int done);
  }

  /** Takes a step for each number that it gets, and completes `end` when the number is `count`. */
  static final class Stepper extends UntypedAbstractActor {
    private final int count;
    private final CompletableFuture<Void> end;
    private final Step step;

    Stepper(int count, CompletableFuture<Void> end, Step step) {
      this.count = count;
      this.end = end;
      this.step = step;
    }

    @Override
    public void onReceive(Object message) {
      int done = (Integer) message;
      if (done == count) end.complete(null);
      else step.run(getContext(), done);
    }
  }

  private final ActorSystem system;

  private Workloads(ActorSystem system) {
    this.system = system;
  }

  private static long cpuNanoseconds() {
    return ((com.sun.management.OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean()).getProcessCpuTime();
  }

  private ActorRef stepper(int count, CompletableFuture<Void> end, Step step) {
    return system.actorOf(Props.create(Stepper.class, () -> new Stepper(count, end, step)));
  }

  private CompletableFuture<Void> steps(int count, Step step) {
    var end = new CompletableFuture<Void>();
    stepper(count, end, step).tell(0, ActorRef.noSender());
    return end;
  }

  private CompletableFuture<Void> roundTrips(int count, ActorRef partner) {
    return steps(count, (self, done) -> partner.tell(done + 1, self.getSelf()));
  }

  private CompletableFuture<Void> stream(int count, ActorRef partner) {
    return steps(count, (self, done) -> {
      for (int i = 0; i < WINDOW; i++) partner.tell(".".repeat(64), self.getSelf());
      partner.tell(done + WINDOW, self.getSelf());
    });
  }

  private CompletableFuture<Void> ring(int count) {
    var end = new CompletableFuture<Void>();
    var members = new ActorRef[100];
    for (int i = 0; i < members.length; i++) {
      int next = (i + 1) % members.length;
      members[i] = stepper(count, end, (self, done) -> members[next].tell(done + 1, self.getSelf()));
    }
    members[0].tell(0, ActorRef.noSender());
    return end;
  }

  private CompletableFuture<Void> spawns(int count) {
    var child = Props.create(Child.class, Child::new);
    int[] ended = {-1};
    return steps(count, (self, _) -> {
      if (++ended[0] == count) self.getSelf().tell(count, self.getSelf());
      else if (ended[0] % WINDOW == 0) for (int i = 0; i < WINDOW; i++) self.actorOf(child);
    });
  }

  // Like a call of gossamer, `ask` has a timeout and gives its answer to a continuation.
  private CompletableFuture<Void> calls(int count, ActorRef region) {
    var ends = new CompletableFuture<?>[CALLER_COUNT];
    for (int caller = 0; caller < CALLER_COUNT; caller++) {
      var end = new CompletableFuture<Void>();
      callNext(caller, count / CALLER_COUNT, region, end);
      ends[caller] = end;
    }
    return CompletableFuture.allOf(ends);
  }

  private void callNext(int caller, int left, ActorRef region, CompletableFuture<Void> end) {
    if (left == 0) {
      end.complete(null);
      return;
    }
    Patterns.ask(region, "key" + (caller + left % 16 * CALLER_COUNT), TIMEOUT).whenCompleteAsync((_, error) -> {
      if (error != null) end.completeExceptionally(error);
      else callNext(caller, left - 1, region, end);
    }, system.dispatcher());
  }

  /** Starts the entities' region, or only a proxy for the region of the far node. */
  private ActorRef region(boolean isHost) {
    var keys = new ShardRegion.HashCodeMessageExtractor(100) {
      @Override
      public String entityId(Object message) {
        return (String) message;
      }
    };
    var sharding = ClusterSharding.get(system);
    if (!isHost) return sharding.startProxy("counter", Optional.of("host"), keys);
    var settings = ClusterShardingSettings.create(system).withRole("host");
    return sharding.start("counter", Props.create(Counter.class, Counter::new), settings, keys);
  }

  private static Object ask(ActorRef actor, Object message) {
    return Patterns.ask(actor, message, TIMEOUT).toCompletableFuture().join();
  }

  /** Prints the costs of one operation. `farWorker` is null without another node. */
  private static void measure(int count, ActorRef farWorker, Function<Integer, CompletableFuture<Void>> workload) {
    long clockTime = 0;
    long cpuTime = 0;
    for (int round = 0; round < ROUND_COUNT; round++) {
      cpuTime = -cpuNanoseconds() - (farWorker == null ? 0 : (Long) ask(farWorker, true));
      clockTime = -System.nanoTime();
      workload.apply(count).join();
      clockTime += System.nanoTime();
      cpuTime += cpuNanoseconds() + (farWorker == null ? 0 : (Long) ask(farWorker, true));
    }
    IO.println(String.format(Locale.ROOT, "{\"clock_us\":%f,\"cpu_us\":%f}", clockTime / 1e3 / count, cpuTime / 1e3 / count));
  }

  private static ActorSystem startSystem(String name, int port) {
    boolean isHost = !name.startsWith("remote");
    String cluster = """
        pekko.actor.provider = cluster
        pekko.remote.artery.canonical { hostname = "127.0.0.1", port = %d }
        pekko.cluster.roles = [%s]
        """.formatted(isHost ? port : 0, isHost ? "host" : "");
    boolean hasCluster = port != 0 || name.equals("entity");
    var config = ConfigFactory.parseString("pekko.loglevel = ERROR\n" + (hasCluster ? cluster : ""));
    var system = ActorSystem.create("bench", config.withFallback(ConfigFactory.load()));
    if (hasCluster) {
      var self = Cluster.get(system).selfAddress();
      Cluster.get(system).join(isHost ? self : new Address("pekko", "bench", "127.0.0.1", port));
    }
    return system;
  }

  static void main(String[] arguments) {
    String name = arguments[0];
    int port = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 0;
    var system = startSystem(name, port);
    var workloads = new Workloads(system);
    var worker = system.actorOf(Props.create(Worker.class, Worker::new), "worker");
    var region = name.contains("entit") ? workloads.region(!name.startsWith("remote")) : null;
    if (name.startsWith("far")) {
      IO.println("listening");
      return;
    }
    var farWorker = port == 0 ? null
        : system.actorSelection("pekko://bench@127.0.0.1:" + port + "/user/worker").resolveOne(TIMEOUT).toCompletableFuture().join();
    switch (name) {
      case "round-trip" -> measure(500_000, null, count -> workloads.roundTrips(count, worker));
      case "stream" -> measure(1_000_000, null, count -> workloads.stream(count, worker));
      case "ring" -> measure(1_000_000, null, workloads::ring);
      case "spawn" -> measure(200_000, null, workloads::spawns);
      case "entity" -> measure(256_000, null, count -> workloads.calls(count, region));
      case "remote-round-trip" -> measure(10_000, farWorker, count -> workloads.roundTrips(count, farWorker));
      case "remote-stream" -> measure(200_000, farWorker, count -> workloads.stream(count, farWorker));
      case "remote-entity" -> measure(64_000, farWorker, count -> workloads.calls(count, region));
      default -> throw new IllegalArgumentException("there is no workload " + name);
    }
    Runtime.getRuntime().halt(0);
  }
}
