"""Two Modbus devices by pymodbus: `meter.py rtu PATH` or `meter.py tcp PORT`. It prints a line when it serves."""
import asyncio
import sys

from pymodbus.server import ModbusSerialServer, ModbusTcpServer
from pymodbus.simulator import DataType, SimData, SimDevice


def device(number, power):
    return SimDevice(number, (
        [SimData(0, values=[False] * 16, datatype=DataType.BITS)],
        [SimData(0, values=[False, True] * 8, datatype=DataType.BITS)],
        [SimData(0, count=8, datatype=DataType.REGISTERS)],
        [
            SimData(0, values=power, datatype=DataType.FLOAT32),
            SimData(2, values=-123, datatype=DataType.INT16),
            SimData(3, values=2**60 + 1, datatype=DataType.UINT64),
        ],
    ))


async def main(kind, place):
    devices = [device(1, 1234.5), device(2, -0.1)]
    if kind == "rtu":
        server = ModbusSerialServer(devices, port=place, baudrate=9600)
    else:
        server = ModbusTcpServer(devices, address=("127.0.0.1", int(place)))
    await server.serve_forever(background=True)
    print("serving", flush=True)
    await server.serving


asyncio.run(main(*sys.argv[1:]))
