"""The total cost of each main operation, including the work that follows the HTTP response.

These benchmarks observe the stack only from outside, so they can also measure another commit.
Each `measure` function takes the working tree's stack and, optionally, that of the other commit.
"""
