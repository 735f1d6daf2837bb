# Emits numbered events until SIGTERM, in the format of tests/redis/ruby_emitter.rb, and prints each as a line of JSON.
#
#   ruby emitter.rb REDIS_URL TARGETS     TARGETS is a JSON list of lists of rooms, which the events take in turn
require 'json'
require 'msgpack'
require 'redis'

redis = Redis.new(url: ARGV.fetch(0))
targets = JSON.parse(ARGV.fetch(1))
is_stopping = false
trap('TERM') { is_stopping = true }
$stdout.sync = true

100_000.times do |number|
  exit if is_stopping
  rooms = targets[number % targets.size]
  bytes = [255, number].pack('CN') if (number % 3).zero?
  packet = { type: bytes ? 5 : 2, data: ['ruby', number, bytes], nsp: '/' }
  content = MessagePack.pack(['emitter', packet, { rooms: rooms, flags: {} }])
  channels = rooms.empty? ? ['socket.io#/#'] : rooms.map { |room| "socket.io#/##{room}#" }
  channels.each { |channel| redis.publish(channel, content) }
  puts JSON.generate({ number: number, rooms: rooms, hex: bytes&.unpack1('H*') })
  sleep 0.01
end
abort 'no SIGTERM has come'
